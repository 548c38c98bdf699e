/** The verbs that change machines: what it would mean is shown, the mesh is asked, and each node's turn is told. */
import type { ActAnswer, ActRequest } from '#agent/features/actions/order.ts';
import { ACTION_LIMITS as LIMITS } from '#agent/features/actions/limits.ts';
import type { ActionName } from '#agent/features/actions/registry.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { approved, shortId } from '#agent/features/approvals/approval.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import { MINUTE } from '#core/time/time.ts';

const POLL_MS = 500;
/** A machine that says that it goes off is gone within this. */
const GONE_MS_MAX = 2 * MINUTE;

export async function actOnNodes(action: ActionName, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const on = invocation.texts('on');
  const needs = invocation.texts('needs').join(',');
  if (on.length === 0 && needs === '' && !invocation.flag('all'))
    throw new Fault('RN-CLI-001', `${action} changes machines: say which, with --on NODE, --needs LIST or --all`);
  const client = clientFor(invocation);
  const request = { action, words: invocation.arguments, needs, on, reason: invocation.text('reason') ?? '' };
  const plan = await preview(client, request, context);
  if (invocation.flag('dryRun')) return sayPlan(plan, context);
  showPlan(plan, context);
  return carryOut(client, request, plan, context);
}

/** `--dry-run`: what would be asked for, and what each node says of it. */
export function sayPlan(plan: ActAnswer, context: Pick<VerbContext, 'output'>): ExitCode {
  sayWould(context, planWords(plan), ...plan.targets.map(({ name, text }) => `do it on ${name}: ${text}`));
  return EXIT.ok;
}

/** What it would mean, from the nodes themselves. */
export async function preview(client: AgentClient, request: Omit<ActRequest, 'dryRun'>, { output, signal }: VerbContext): Promise<ActAnswer> {
  const plan = await client.call('act', { ...request, dryRun: true }, { signal, timeoutMs: 2 * LIMITS.lookMsMax });
  for (const { name, why } of plan.left) output.note(`${output.notePalette.warn('left out')} ${printable(`${name}: ${why}`)}`);
  return plan;
}

/** "restart a service (nginx), class service, takes 2 of 3 voters". */
function planWords({ what, risk, needed, voters, person }: ActAnswer): string {
  const approval = needed === null ? 'too few voters for it' : `takes ${String(needed)} of ${String(voters)} voter${voters === 1 ? '' : 's'}`;
  return `${what} (class: ${risk}), which ${approval}${person ? ", a person's word among them" : ''}`;
}

/** What is meant, node by node in the order of their turns. */
export function showPlan(plan: ActAnswer, { output }: Pick<VerbContext, 'output'>): void {
  const rows = plan.targets.map(({ name, voter, text }, place) => [String(place + 1), printable(name), voter ? 'voter' : '', printable(text)]);
  const table = renderTable(
    ['TURN', 'NODE', '', 'NOW'].map((heading) => ({ heading })),
    rows,
    output.notePalette.dim,
  );
  output.note(printable(planWords(plan)), ...table);
}

/** Ask the mesh for exactly what was shown, and follow it to its end. */
export async function carryOut(client: AgentClient, request: Omit<ActRequest, 'dryRun'>, plan: ActAnswer, context: VerbContext): Promise<ExitCode> {
  const { output, signal } = context;
  const on = plan.targets.map(({ aid }) => aid);
  const ordered = await client.call('act', { ...request, on, needs: '', dryRun: false }, { signal, timeoutMs: 2 * LIMITS.lookMsMax });
  const number = ordered.request ?? '';
  const { self } = await client.call('status', {}, { signal });
  try {
    await approved(client, { request: number, value: null }, context, LIMITS.patienceMs);
  } catch (error) {
    // This very machine goes last, and takes the agent with it.
    if (!isFault(error, 'RN-AGENT-001') || plan.targets.at(-1)?.aid !== self.aid) throw error;
    output.note(`this node has its turn now; what came of it: \`robonet audit ${shortId({ id: number })}\``);
    return EXIT.ok;
  }
  const command = await client.call('request', { request: number });
  const stays = plan.action === 'shutdown' ? await stillThere(client, on, context) : [];
  output.document('action', { action: plan.action, command, stays });
  output.line(...command.outcomes.map(({ name, why }) => printable(`${name}: ${why === '' ? 'done' : why}`)));
  for (const name of stays) output.note(`${output.notePalette.bad('still there')} ${printable(name)}`);
  return stays.length > 0 ? EXIT.partlyFailed : EXIT.ok;
}

/** Names of those that said that they go, and did not. */
async function stillThere(client: AgentClient, targets: readonly string[], { signal }: VerbContext): Promise<readonly string[]> {
  const deadline = performance.now() + GONE_MS_MAX;
  for (;;) {
    const { nodes } = await client.call('status', {}, { signal });
    const there = nodes.filter(({ aid, self, liveness }) => !self && targets.includes(aid) && liveness === 'up');
    if (there.length === 0 || performance.now() > deadline) return there.map(({ name }) => name);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
