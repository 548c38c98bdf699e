/** One field of a dialog. A file gets line numbers, and its errors mark their lines. */
import type { JSX } from 'preact';
import { useEffect, useId, useRef } from 'preact/hooks';
import type { Field, FieldError } from '#agent/platform/contract/panel.ts';
import { Prose } from './cell.tsx';

const ROWS_MIN = 5;
const FILE_BYTES_MAX = 30_000;

interface Props {
  field: Field;
  value: string;
  errors: readonly FieldError[];
  isLocked: boolean;
  onInput: (value: string) => void;
}

export function FieldView({ field, value, errors, isLocked, onInput }: Props): JSX.Element | null {
  const id = useId();
  const editor = useRef<HTMLTextAreaElement>(null);
  const gutter = useRef<HTMLDivElement>(null);
  const lines = value.split('\n');
  const [first] = errors;
  useEffect(() => {
    if (first?.line === undefined) return;
    const end = lines.slice(0, first.line).join('\n').length;
    editor.current?.focus({ preventScroll: true });
    editor.current?.setSelectionRange(end, end);
    gutter.current?.children[first.line - 1]?.scrollIntoView({ block: 'center' });
  }, [first]);
  const shared = {
    id,
    value,
    required: !field.optional,
    readOnly: isLocked,
    autocomplete: 'off',
    autocapitalize: 'none',
    spellcheck: false,
    'aria-invalid': errors.length > 0,
    'aria-describedby': `${id}-notes`,
    onInput: (event: { currentTarget: { value: string } }) => onInput(event.currentTarget.value),
  } as const;
  if (field.kind === 'hidden') return null;
  if (field.kind === 'clock') return <p>{`${field.label}: ${new Date().toLocaleString()}`}</p>;
  if (field.kind === 'download')
    return (
      <a class="button primary" download={field.label} href={`data:text/plain,${encodeURIComponent(value)}`}>
        Save {field.label}
      </a>
    );
  const open = ({ files }: HTMLInputElement): void => void files?.[0]?.slice(0, FILE_BYTES_MAX).text().then(onInput);
  const options = field.choices?.map((choice) => <option key={choice.value} {...choice} />);
  let control = field.kind === 'secret' ? <input type="password" {...shared} /> : <input {...shared} />;
  if (options !== undefined) control = <select {...shared}>{options}</select>;
  if (field.kind === 'file') control = <textarea rows={2} {...shared} />;
  return (
    <div class="field">
      <label for={id}>{field.optional && field.value === undefined ? `${field.label} (optional)` : field.label}</label>
      {field.kind === 'code' ? (
        <div class="editor">
          <div ref={gutter} aria-hidden="true">
            {lines.map((_, index) => (
              <div key={index} class={errors.some(({ line }) => line === index + 1) ? 'wrong' : undefined}>
                {index + 1}
              </div>
            ))}
          </div>
          <textarea ref={editor} rows={Math.max(ROWS_MIN, lines.length + 1)} {...shared} />
        </div>
      ) : (
        control
      )}
      {field.kind === 'file' && (
        <input type="file" aria-label="Open a file" onChange={(event) => open(event.currentTarget)} />
      )}
      <div id={`${id}-notes`} aria-live="polite">
        {field.hint && <p class="note">{field.hint}</p>}
        {field.warning && value === field.value && <p class="status warning">{field.warning}</p>}
        {errors.map(({ line, text }, index) => (
          <p key={index} class="error">
            <Prose text={line === undefined ? text : `Line ${line}: ${text}`} />
          </p>
        ))}
      </div>
    </div>
  );
}
