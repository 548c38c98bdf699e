/** The dialog of an action: its fields, then its plan, then the confirmation. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Field, FieldError, Preview, Values } from '#agent/platform/contract/panel.ts';
import type { Button, Message, Route } from '../panels/protocol.ts';
import { noticeOf, post } from './api.ts';
import { Remedies } from './buttons.tsx';
import { Prose } from './cell.tsx';
import { leaveNode } from './connection.ts';
import { Differences } from './difference.tsx';
import { FieldView } from './field.tsx';
import { Folded, Losses, NoticeView } from './notice.tsx';

interface Props {
  route: Route;
  /** Whether the browser has moved to another page since the dialog opened. */
  hasLeft: boolean;
  button: Button;
  draft: Values | undefined;
  /** Replaces a plan that had changed by the time it was confirmed. */
  newPlan?: Preview;
  onConfirm: (values: Values, plan: string | undefined) => void;
  onClose: () => void;
}

const presetOf = ({ value, choices }: Field): string => value ?? choices?.[0]?.value ?? '';

export function ActionDialog({ route, hasLeft, button, draft = {}, newPlan, onConfirm, onClose }: Props): JSX.Element {
  const { id, label } = button;
  const dialog = useRef<HTMLDialogElement>(null);
  const planView = useRef<HTMLDivElement>(null);
  const [fields, setFields] = useState(button.fields ?? []);
  const [typed, setTyped] = useState(draft);
  const [preview, setPreview] = useState(newPlan);
  const [errors, setErrors] = useState<readonly FieldError[]>([]);
  const [message, setMessage] = useState<Message>();
  const values = Object.fromEntries(fields.map((field) => [field.name, typed[field.name] ?? presetOf(field)]));
  const clocks = fields.filter(({ kind }) => kind === 'clock');
  const valuesNow = (): Values => ({
    ...values,
    ...(button.selected !== undefined && { selected: button.selected }),
    ...Object.fromEntries(clocks.map(({ name }) => [name, String(Date.now())])),
  });
  const shown = fields.filter(({ shownFor = '' }) => values[fields[0]?.name ?? '']?.startsWith(shownFor));
  const isEdited = fields.some((field) => !field.choices && values[field.name] !== presetOf(field));
  const isBusy = message?.tone === 'active';
  const needsPlan = button.hasPreview && preview === undefined;
  const isDangerous = (button.danger === true && !needsPlan) || preview?.losses?.[0] !== undefined;
  const changesNothing = preview?.steps.length === 0;

  const isRefused = fields.length === 0 && errors.length > 0;
  const canSubmit = !changesNothing && !isRefused && preview?.isReport !== true;

  const load = (text: string, work: () => Promise<void>): void => {
    setMessage({ tone: 'active', text, next: '' });
    work().then(
      () => setMessage(undefined),
      (error: unknown) => setMessage(noticeOf(error)),
    );
  };
  const fetchPlan = async (): Promise<void> => {
    const result = await post<Preview>('preview', { route, id, values: valuesNow() });
    setErrors(result.errors ?? []);
    if (!result.errors?.length) setPreview(result);
  };
  const fetchForm = async (): Promise<void> => {
    if (button.avoidedNode !== undefined) await leaveNode(button.avoidedNode);
    const form = button.hasForm ? await post<readonly Field[]>('form', { route, id }) : fields;
    setFields(form);
    if (needsPlan && form.length === 0) await fetchPlan();
  };
  useLayoutEffect(() => {
    dialog.current?.showModal();
    if (button.hasForm || (needsPlan && fields.length === 0)) load('Loading…', fetchForm);
  }, []);
  useEffect(() => {
    if (planView.current === null)
      return dialog.current?.querySelector<HTMLElement>('a, select, input, textarea')?.focus();
    // A long plan must be read from its beginning, where its losses are.
    planView.current.focus({ preventScroll: true });
    dialog.current?.scrollTo(0, 0);
  }, [preview, fields]);
  useLayoutEffect(() => {
    const ask = (event: Event): void => event.preventDefault();
    if (isEdited) addEventListener('beforeunload', ask);
    return () => removeEventListener('beforeunload', ask);
  }, [isEdited]);
  useLayoutEffect(() => {
    if (hasLeft) dialog.current?.close();
  }, [hasLeft]);

  // Escape and a phone's back gesture cannot always be cancelled, so the dialog opens again.
  const closed = (): void => {
    const losesText = isEdited && dialog.current?.returnValue !== 'confirmed';
    if (losesText && !confirm('Discard what you have typed?')) dialog.current?.showModal();
    else onClose();
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isBusy) return;
    if (needsPlan) return load('Making the plan…', fetchPlan);
    onConfirm(valuesNow(), preview?.id);
    dialog.current?.close('confirmed');
  };
  const back = (): void => (preview && fields.length > 0 ? setPreview(undefined) : dialog.current?.close());
  const fieldView = (field: Field): JSX.Element => (
    <FieldView
      key={field.name}
      field={field}
      value={values[field.name] ?? ''}
      errors={errors.filter((error) => error.field === field.name)}
      isLocked={isBusy}
      onInput={(value) => setTyped((before) => ({ ...before, [field.name]: value }))}
    />
  );
  const advanced = shown.filter((field) => field.advanced);
  const unplaced = errors.filter((error) => !fields.some(({ name }) => name === error.field));
  return (
    <dialog
      ref={dialog}
      class={fields.some(({ kind }) => kind === 'code') ? 'card wide' : 'card'}
      aria-labelledby="dialog-title"
      aria-describedby="dialog-text"
      onClose={closed}
    >
      <form onSubmit={submit}>
        <h2 id="dialog-title">{label}</h2>
        <p id="dialog-text" hidden={!button.confirm}>
          <Prose text={button.confirm ?? ''} />
        </p>
        {!preview && Object.keys(draft).length > 0 && (
          <p class="note">This is what you typed for the change that failed.</p>
        )}
        {!preview && shown.filter((field) => !field.advanced).map(fieldView)}
        {!preview && advanced.length > 0 && (
          <details>
            <summary>More settings</summary>
            {advanced.map(fieldView)}
          </details>
        )}
        {preview && (
          <div ref={planView} class="preview" role="group" aria-label="Plan" tabIndex={-1}>
            {preview === newPlan && (
              <NoticeView tone="warning" text="The plan has changed, so nothing was done." next="Read it again." />
            )}
            <Losses lines={preview.losses} />
            {changesNothing ? (
              <p>Nothing would change.</p>
            ) : (
              <ul>
                {preview.steps.map((step, index) => (
                  <li key={index}>
                    <Prose text={step} />
                  </li>
                ))}
              </ul>
            )}
            {preview.qr && <QrCode rows={preview.qr} />}
            {preview.code && <pre class="copyable typed-code">{preview.code}</pre>}
            <Folded lines={preview.details} />
            {preview.warnings?.map((text, index) => (
              <NoticeView key={index} tone="warning" text="" next={text} />
            ))}
            <Differences files={preview.differences} />
          </div>
        )}
        <footer>
          <div role="status">
            {message && (
              <NoticeView {...message}>
                <Remedies {...message} />
              </NoticeView>
            )}
            {unplaced.map(({ text }, index) => (
              <NoticeView key={index} tone="critical" text={text} next="" />
            ))}
          </div>
          <div class="row">
            <button type="button" onClick={back}>
              Back
            </button>
            {canSubmit && (
              <button class={isDangerous ? 'primary danger' : 'primary'} aria-disabled={isBusy}>
                {needsPlan ? 'Show the plan' : (button.submit ?? label)}
              </button>
            )}
          </div>
        </footer>
      </form>
    </dialog>
  );
}

function QrCode({ rows }: { rows: readonly (readonly boolean[])[] }): JSX.Element {
  return (
    <svg class="qr" role="img" aria-label="QR code" viewBox={`0 0 ${rows.length} ${rows.length}`}>
      <path d={rows.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join('')} />
    </svg>
  );
}
