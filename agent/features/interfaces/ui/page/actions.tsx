/** Buttons, and the message with their progress and result. */
import { type ComponentChildren, createContext, type JSX } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import type { LabelledLink, Preview, Values } from '#agent/platform/contract/panel.ts';
import type { Button, Message, Outcome, Route } from '../panels/protocol.ts';
import { noticeOf, runJob } from './api.ts';
import { ActionDialog } from './dialog.tsx';
import { NoticeView } from './notice.tsx';
import { hrefOf } from './route.ts';

const MESSAGE_MS = 8_000;
/** The longest message that disappears by itself. A longer message stays until it is dismissed. */
const BRIEF_CHARACTERS_MAX = 80;

/** Runs `work`, and shows its progress and outcome. Resolves to false if the work failed. */
type Track = (text: string, work: (progress: (text: string) => void) => Promise<Outcome>) => Promise<boolean>;

export const Controls = createContext<{ press: (button: Button) => void; track: Track }>({
  press: () => undefined,
  track: () => Promise.resolve(false),
});

/** Renders buttons for actions. `subject` names their table row for screen readers. */
export function Buttons({
  buttons = [],
  subject,
}: {
  buttons: readonly Button[] | undefined;
  subject?: string | undefined;
}): JSX.Element {
  const { press } = useContext(Controls);
  return (
    <span class="row">
      {buttons.map((button, index) => (
        <button
          key={button.label + index}
          class={button.danger ? 'danger' : button.primary ? 'primary' : undefined}
          aria-label={subject && `${button.label} ${subject}`}
          onClick={() => press(button)}
        >
          {button.label}
        </button>
      ))}
    </span>
  );
}

export function LinkButton({ link }: { link: LabelledLink }): JSX.Element {
  return (
    <a class={link.method ? 'button primary' : 'button'} href={hrefOf(link)}>
      {link.label}
    </a>
  );
}

interface Props {
  route: Route;
  onDone: () => void;
  /** Called when the pressed button has disappeared, so that the focus can move elsewhere. */
  onFocusLost: () => void;
  children: ComponentChildren;
}

export function Actions({ route, onDone, onFocusLost, children }: Props): JSX.Element {
  const [asking, setAsking] = useState<{
    route: Route;
    button: Button;
    draft: Values | undefined;
    newPlan?: Preview;
  }>();
  const [message, setMessage] = useState<Message & { code?: string | undefined }>();
  const running = useRef(new Set<string>());
  /** What was typed for an action that failed, so that it need not be typed again. */
  const drafts = useRef(new Map<string, Values>());
  useEffect(() => {
    if (message !== undefined && document.activeElement === document.body) onFocusLost();
  });
  useEffect(() => {
    const isBrief =
      message?.tone === 'good' && message.code === undefined && message.text.length <= BRIEF_CHARACTERS_MAX;
    const timer = isBrief ? setTimeout(() => setMessage(undefined), MESSAGE_MS) : undefined;
    return () => clearTimeout(timer);
  }, [message]);

  const track: Track = async (first, work) => {
    const startedOn = location.hash;
    const progress = (text: string): void => setMessage({ tone: 'active', text, next: '' });
    progress(first);
    try {
      const { message: text, tone = 'good', code, link, url } = await work(progress);
      setMessage({ tone, text, next: '', code });
      if (url !== undefined) Object.assign(document.createElement('a'), { href: url, download: '' }).click();
      if (link !== undefined && location.hash === startedOn) location.hash = hrefOf(link);
      return tone !== 'critical';
    } catch (error) {
      setMessage(noticeOf(error));
      return false;
    } finally {
      onDone();
    }
  };
  const run = async (from: Route, button: Button, values: Values, plan?: string): Promise<void> => {
    const { id, label } = button;
    if (running.current.has(id)) return;
    running.current.add(id);
    const place = label + hrefOf(from);
    const isDone = await track(`${label}: working… Keep this page open.`, async (progress) => {
      const outcome = await runJob('action', { route: from, id, values, plan }, progress);
      if (outcome.newPlan !== undefined) setAsking({ route: from, button, draft: values, newPlan: outcome.newPlan });
      return outcome;
    });
    if (!isDone) drafts.current.set(place, values);
    running.current.delete(id);
  };
  const press = (button: Button): void => {
    const place = button.label + hrefOf(route);
    const draft = drafts.current.get(place);
    drafts.current.delete(place);
    if (button.confirm || button.fields || button.hasForm || button.hasPreview) setAsking({ route, button, draft });
    else void run(route, button, {});
  };
  return (
    <Controls.Provider value={{ press, track }}>
      {children}
      {asking && (
        <ActionDialog
          hasLeft={asking.route !== route}
          {...asking}
          onConfirm={(values, plan) => void run(asking.route, asking.button, values, plan)}
          onClose={() => setAsking(undefined)}
        />
      )}
      <div class="toast" role="status">
        {message && (
          <NoticeView {...message}>
            {message.code && <pre class="copyable">{message.code}</pre>}
            <button onClick={() => setMessage(undefined)}>Dismiss</button>
          </NoticeView>
        )}
      </div>
    </Controls.Provider>
  );
}
