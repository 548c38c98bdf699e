/** Buttons, their confirmation dialog and the message with their result. */
import { type ComponentChildren, createContext, type JSX } from 'preact';
import { useContext, useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Button, Notice, Outcome, Route } from '../panels/protocol.ts';
import { post, type RequestError } from './api.ts';
import { NoticeView } from './notice.tsx';

const MESSAGE_MS = 8_000;

const Press = createContext<(button: Button) => void>(() => undefined);

/** `subject` tells a screen reader which row a button belongs to. */
export function Buttons({
  buttons = [],
  subject,
}: {
  buttons: readonly Button[] | undefined;
  subject?: string;
}): JSX.Element {
  const press = useContext(Press);
  return (
    <span class="row">
      {buttons.map((button) => (
        <button
          key={button.id}
          class={button.danger ? 'danger' : undefined}
          aria-label={subject && `${button.label} ${subject}`}
          onClick={() => press(button)}
        >
          {button.label}
        </button>
      ))}
    </span>
  );
}

interface Props {
  route: Route;
  onDone: () => void;
  /** The pressed button has disappeared. */
  onFocusLost: () => void;
  children: ComponentChildren;
}

export function Actions({ route, onDone, onFocusLost, children }: Props): JSX.Element {
  const [asking, setAsking] = useState<Button>();
  const [message, setMessage] = useState<Notice>();
  const running = useRef(new Set<string>());
  // A deferred effect could run after the first click on the new page, and close its dialog.
  useLayoutEffect(() => setAsking(undefined), [route]);
  useEffect(() => {
    if (message !== undefined && document.activeElement === document.body) onFocusLost();
  });
  useEffect(() => {
    const timer = message?.tone === 'good' ? setTimeout(() => setMessage(undefined), MESSAGE_MS) : undefined;
    return () => clearTimeout(timer);
  }, [message]);
  const run = async ({ id, label }: Button, values: object): Promise<void> => {
    if (running.current.has(id)) return;
    running.current.add(id);
    setMessage({ tone: 'active', text: `${label}: working…`, next: '' });
    try {
      setMessage({ tone: 'good', text: (await post<Outcome>('action', { route, id, values })).message, next: '' });
    } catch (error) {
      setMessage({ tone: 'critical', text: (error as RequestError).message, next: (error as RequestError).next });
    }
    running.current.delete(id);
    onDone();
  };
  return (
    <Press.Provider value={(button) => (button.confirm || button.fields ? setAsking(button) : void run(button, {}))}>
      {children}
      {asking && (
        <Confirmation
          button={asking}
          onConfirm={(values) => void run(asking, values)}
          onClose={() => setAsking(undefined)}
        />
      )}
      <div class="toast" role="status">
        {message && (
          <NoticeView {...message}>
            <button onClick={() => setMessage(undefined)}>Dismiss</button>
          </NoticeView>
        )}
      </div>
    </Press.Provider>
  );
}

function Confirmation({
  button,
  onConfirm,
  onClose,
}: {
  button: Button;
  onConfirm: (values: object) => void;
  onClose: () => void;
}): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    onConfirm(Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement)));
    dialog.current?.close();
  };
  return (
    <dialog ref={dialog} class="card" aria-labelledby="dialog-title" aria-describedby="dialog-text" onClose={onClose}>
      <form onSubmit={submit}>
        <h2 id="dialog-title">{button.label}</h2>
        <p id="dialog-text">{button.confirm}</p>
        {button.fields?.map(({ name, label, optional }) => (
          <label key={name}>
            {optional ? `${label} (optional)` : label}
            <input name={name} required={!optional} autocomplete="off" />
          </label>
        ))}
        <div class="row">
          <button type="button" onClick={() => dialog.current?.close()}>
            Back
          </button>
          <button class={button.danger ? 'primary danger' : 'primary'}>{button.label}</button>
        </div>
      </form>
    </dialog>
  );
}
