/** What takes the approval of others, at the command line: waiting for it with everything that happens on the way, and answering. */
import { failureWords, nextOf } from '#agent/features/approvals/command-words.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration, formatRelative } from '#core/terminal/duration.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { Ordered } from '#mesh/swarm/views.ts';

const POLL_MS = 250;
/** Voters' own checks answer within this; only after it is a person worth asking for. */
const QUIET_MS = 700;
const WITHDRAW_MS_MAX = 1_500;

/**
 * Wait until the request is settled, telling what happens; its value, or a fault that says why nothing came of it. A machine that
 * has its turn and tells nothing is waited for with `patienceMs`.
 */
export async function approved<Value>(
  client: AgentClient,
  { request, value }: Ordered<Value>,
  { output, signal }: VerbContext,
  patienceMs = Infinity,
): Promise<Value> {
  if (request === null) return value;
  const beganAt = performance.now();
  let told = '';
  let [turns, turnAt] = [0, beganAt];
  for (;;) {
    if (signal.aborted) return withdraw(client, request, output.note.bind(output));
    const view = await client.call('request', { request });
    if (view.phase === 'done') return value;
    if (view.phase !== 'open' && view.phase !== 'certified') {
      const hasFailed = view.outcomes.some(({ result }) => result !== 'done');
      throw new Fault(hasFailed ? 'RN-ACT-003' : 'RN-MESH-072', failureWords(view));
    }
    if (view.phase === 'open' || view.outcomes.length > turns) [turns, turnAt] = [view.outcomes.length, performance.now()];
    if (performance.now() - turnAt > patienceMs)
      throw new Fault('RN-ACT-004', printable(`${nextOf(view) ?? 'a machine'} has its turn and has told nothing for ${formatDuration(patienceMs)}`));
    const words = progressWords(view);
    if (words !== told && performance.now() - beganAt > QUIET_MS) {
      told = words;
      output.note(words);
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** Ctrl-C: the person who asked takes it back, where that is still possible. */
async function withdraw(client: AgentClient, request: string, note: (text: string) => void): Promise<never> {
  let left = 'it is taken back: nothing runs';
  try {
    await client.call('answer', { request, approves: false, reason: 'taken back' }, { timeoutMs: WITHDRAW_MS_MAX });
  } catch (error) {
    if (!isFault(error)) throw error;
    left = `request ${shortId({ id: request })} goes on without this terminal (${error.message})`;
  }
  note(left);
  throw new Fault('RN-CLI-003', 'interrupted', { effect: `${left}.` });
}

/** What people type. */
export function shortId({ id }: Pick<CommandView, 'id'>): string {
  return id.slice(0, 8);
}

function progressWords(view: CommandView): string {
  const done = view.outcomes.map(({ name, result, why }) => `${printable(name)} ${result}${why === '' ? '' : ` (${printable(why)})`}`).join(', ');
  if (view.phase === 'certified')
    return `approved; ${String(view.outcomes.length)} of ${String(view.targets.length)} machines had their turn${done === '' ? '' : `: ${done}`}; now ${printable(nextOf(view) ?? '-')}`;
  const until = formatRelative(view.expiresAt, Date.now());
  return `waits for approval: ${String(view.given)} of ${String(view.needed)}; at another voter run \`robonet approve ${shortId(view)}\` (expires ${until}, Ctrl-C takes it back)`;
}

/** `robonet approve REQUEST`, `robonet deny REQUEST`. */
export async function answerRequest(invocation: Invocation, context: VerbContext, approves: boolean): Promise<undefined> {
  const client = clientFor(invocation);
  const typed = invocation.argument(0) ?? '';
  const { output, signal } = context;
  const before = await client.call('request', { request: typed }, { signal });
  const what = `${approves ? 'approve' : 'deny'} what ${before.by.name} asks for: ${before.what}`;
  if (invocation.flag('dryRun')) return sayWould(context, what);
  const reason = invocation.text('reason') ?? '';
  const view = await client.call('answer', { request: before.id, approves, reason }, { signal });
  output.document('answered', { approves, command: view });
  output.line(printable(`${approves ? 'approved' : 'denied'}: ${view.what} (${shortId(view)}, asked by ${view.by.name}).`));
  if (approves && view.phase === 'open') output.note(`${String(view.given)} of ${String(view.needed)} approvals so far`);
  return undefined;
}

/** Commands that wait or run, as a table. */
export function commandTable(commands: readonly CommandView[], dim: (text: string) => string): readonly string[] {
  const rows = commands.map((view) => [
    shortId(view),
    printable(view.what),
    printable(`${view.by.name}${view.reason === '' ? '' : `: ${view.reason}`}`),
    view.targets.length === 0 ? '-' : `${String(view.targets.length)} of ${String(view.members)}`,
    `${String(view.given)} of ${String(view.needed)}`,
    view.phase === 'open' ? formatRelative(view.expiresAt, Date.now()) : 'runs',
  ]);
  return renderTable(
    ['REQUEST', 'COMMAND', 'ASKED BY', 'NODES', 'APPROVALS', 'EXPIRES'].map((heading) => ({ heading })),
    rows,
    dim,
  );
}
