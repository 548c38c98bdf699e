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
/** The longest message that disappears by itself. A longer message stays until it is dismissed. */
const BRIEF_CHARACTERS_MAX = 80;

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
      if (url !== undefined) download(url).catch((error: unknown) => setMessage(noticeOf(error)));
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
