/** The sentence box. A question is answered at once. A change runs only after its plan has been confirmed. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Outcome, Plan } from '../panels/protocol.ts';
import { noticeOf, post, type RequestError, runJob } from './api.ts';
import { Remedies } from './buttons.tsx';
import { Prose } from './cell.tsx';
import { GraphView } from './graph.tsx';
import { Icon } from './icon.tsx';
import { Losses, NoticeView } from './notice.tsx';
import { TableView } from './table.tsx';
import { hrefOf } from './route.ts';

interface State {
  readonly sentence: string;
  readonly plan?: Plan;
  readonly outcome?: Outcome;
  readonly error?: RequestError;
  readonly isBusy?: boolean;
}

/** A narrow screen shows the box only while `isOpen`. */
export function Sentence({ isOpen, onRun }: { isOpen: boolean; onRun: () => void }): JSX.Element {
  const [text, setText] = useState('');
  const [state, setState] = useState<State>();
  const input = useRef<HTMLInputElement>(null);
  const card = useRef<HTMLElement>(null);
  useEffect(() => card.current?.focus(), [state?.plan, state?.error]);
  // iOS opens its keyboard only if the focus moves during the tap.
  useLayoutEffect(() => {
    if (isOpen) input.current?.focus();
  }, [isOpen]);

  /** Sends a request and shows its result, unless the user has moved on meanwhile. */
  const request = async (before: State, load: () => Promise<Partial<State>>): Promise<void> => {
    const waiting = { ...before, isBusy: true };
    setState(waiting);
    const loaded = await load().catch((error: unknown) => ({ error: error as RequestError }));
    setState((now) => (now === waiting ? { ...before, ...loaded } : now));
  };
  const makePlan = (sentence: string): void => {
    setText(sentence);
    void request({ sentence }, async () => ({ plan: await post<Plan>('plan', { sentence }) }));
  };
  useEffect(() => {
    if (state?.plan?.kind === 'unclear' && state.plan.link) location.hash = hrefOf(state.plan.link);
  }, [state?.plan]);
  const run = (current: State, plan: string): void => {
    card.current?.focus();
    void request(current, async () => ({
      outcome: await runJob('run', { sentence: current.sentence, plan }).finally(onRun),
    }));
  };
  useEffect(() => {
    if (state?.plan?.kind === 'plan' && !state.plan.changes) run(state, state.plan.id);
  }, [state?.plan]);
  const submit = (event: Event): void => {
    event.preventDefault();
    makePlan(text.trim());
  };
  const close = (): void => {
    setState(undefined);
    input.current?.focus();
  };
  const { plan, outcome, error, isBusy } = state ?? {};
  const isQuestion = plan?.kind === 'plan' && !plan.changes;
  const graph = plan?.kind === 'plan' && plan.graph && <GraphView graph={plan.graph} />;
  return (
    <div
      id="sentence"
      class={isOpen ? 'sentence open' : 'sentence'}
      onKeyDown={(event) => event.key === 'Escape' && close()}
    >
      <form onSubmit={submit}>
        <Icon name="sentence" />
        <input
          ref={input}
          aria-label="Question or command"
          placeholder="Ask or command: how much memory is free?"
          autocomplete="off"
          autocapitalize="none"
          required
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <button>Send</button>
      </form>
      {state && (
        <section ref={card} class="card plan" aria-labelledby="plan-title" tabIndex={-1}>
          {plan?.kind === 'plan' && <Losses lines={plan.losses} />}
          <p id="plan-title" class={isQuestion ? 'note' : 'summary'}>
            <Prose text={plan === undefined ? state.sentence : plan.kind === 'plan' ? plan.summary : plan.message} />
          </p>
          {!isQuestion && graph}
          <div role="status">
            {isBusy && <NoticeView tone="active" text={plan === undefined ? 'Planning…' : 'Running…'} next="" />}
            {error && (
              <NoticeView {...noticeOf(error)}>
                <Remedies {...noticeOf(error)} />
              </NoticeView>
            )}
            {outcome && !isQuestion && <NoticeView tone="active" text={outcome.message} next="" />}
            {outcome && isQuestion && (
              <p class="answer">
                <Prose text={outcome.message} />
              </p>
            )}
          </div>
          {isQuestion && graph && (
            <details class="folded">
              <summary>How this was answered</summary>
              {graph}
            </details>
          )}
          <div class="row">
            {plan?.kind === 'unclear' &&
              plan.choices.map((choice) => (
                <button key={choice} onClick={() => makePlan(choice)}>
                  {choice}
                </button>
              ))}
            {plan?.kind === 'plan' && plan.changes && !isBusy && !outcome && !error && (
              <button class="primary danger" onClick={() => run(state, plan.id)}>
                Confirm and run
              </button>
            )}
            <button onClick={close}>Close</button>
          </div>
        </section>
      )}
      {outcome?.table && <TableView table={outcome.table} />}
    </div>
  );
}
