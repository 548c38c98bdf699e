/** Runs the actions of buttons, and shows the message with their progress and result. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Preview, Values } from '#agent/platform/contract/panel.ts';
import type { Button, Message, Route } from '../panels/protocol.ts';
import { noticeOf, RequestError, runJob } from './api.ts';
import { Controls, Remedies, type Track } from './buttons.tsx';
import { Copyable } from './copyable.tsx';
import { ActionDialog } from './dialog.tsx';
import { NoticeView } from './notice.tsx';
import { hrefOf } from './route.ts';

const MESSAGE_MS = 8_000;
/** How long a longer report of success stays. A failure stays until it is this old and another page is opened. */
const LONG_MESSAGE_MS = 60_000;
/** The longest message that disappears after `MESSAGE_MS`. */
const BRIEF_CHARACTERS_MAX = 80;

interface Shown extends Message {
  /** A text to copy. Its message stays until it is dismissed. */
  readonly code?: string | undefined;
  /** When the action ended, by `performance.now()`. Absent while it runs. */
  readonly endedAt?: number;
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
  const [message, setMessage] = useState<Shown>();
  const running = useRef(new Set<string>());
  /** What was typed for an action that failed, so that it need not be typed again. */
  const drafts = useRef(new Map<string, Values>());
  useEffect(() => {
    if (message !== undefined && document.activeElement === document.body) onFocusLost();
  });
  useEffect(() => {
    if (message?.endedAt === undefined || message.code !== undefined) return undefined;
    if (message.tone !== 'good' && message.tone !== 'active') return undefined;
    const isBrief = message.tone === 'good' && message.text.length <= BRIEF_CHARACTERS_MAX;
    const timer = setTimeout(() => setMessage(undefined), isBrief ? MESSAGE_MS : LONG_MESSAGE_MS);
    return () => clearTimeout(timer);
  }, [message]);
  useEffect(() => {
    const isOld = ({ endedAt = Infinity, code }: Shown): boolean =>
      code === undefined && performance.now() - endedAt > LONG_MESSAGE_MS;
    setMessage((shown) => (shown !== undefined && isOld(shown) ? undefined : shown));
  }, [route]);
  const showResult = (result: Shown): void => setMessage({ ...result, endedAt: performance.now() });

  const track: Track = async (first, work) => {
    const startedOn = location.hash;
    const progress = (text: string): void => setMessage({ tone: 'active', text, next: '' });
    progress(first);
    try {
      const { message: text, tone = 'good', code, link, url } = await work(progress);
      showResult({ tone, text, next: '', code });
      if (url !== undefined) download(url).catch((error: unknown) => showResult(noticeOf(error)));
      if (link !== undefined && location.hash === startedOn) location.hash = hrefOf(link);
      return tone !== 'critical';
    } catch (error) {
      showResult(noticeOf(error));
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
    <Controls.Provider value={{ press, track, remedies: message?.actions ?? [] }}>
      {children}
      {asking && (
        <ActionDialog
          key={asking.button.id}
          hasLeft={asking.route !== route}
          {...asking}
          onConfirm={(values, plan) => void run(asking.route, asking.button, values, plan)}
          onClose={() => setAsking(undefined)}
        />
      )}
      <div class="toast" role="status">
        {message && (
          <NoticeView {...message}>
            {message.code && <Copyable key={message.code} text={message.code} />}
            <Remedies {...message} />
            <button onClick={() => setMessage(undefined)}>Dismiss</button>
          </NoticeView>
        )}
      </div>
    </Controls.Provider>
  );
}

/** Starts a download, and rejects with its cause if it fails. A lost connection says nothing about the download. */
async function download(url: string): Promise<void> {
  Object.assign(document.createElement('a'), { href: url, download: '' }).click();
  await runJob('downloaded', { ticket: url.split('/').at(-1) }).catch((error: unknown) => {
    if (!(error instanceof RequestError) || error.status !== 0) throw error;
  });
}
