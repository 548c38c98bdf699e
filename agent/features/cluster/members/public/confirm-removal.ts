/** Asks before a command removes the only copy of something. */
import type { AgentClient } from '#agent/api/client.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { describeOnlyCopies } from '#agent/platform/workloads/holdings.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { errors } from './errors.ts';
import { onlyCopiesOn, type OnlyCopy } from './only-copies.ts';

export function noteOnlyCopies(node: string, copies: readonly OnlyCopy[], { output }: VerbContext): void {
  if (copies.length > 0) output.complain(`${describeOnlyCopies(node, copies)}.`);
}

export interface Removal {
  readonly node: string;
  readonly copies: readonly OnlyCopy[];
  /** The command erases the data. Otherwise it stays on the node's disks, and a script is only warned. */
  readonly deletes: boolean;
  /** How to keep the data. */
  readonly advice: string;
}

/** Names the data, and throws unless the user accepts its loss. */
export async function confirmRemoval(
  { node, copies, deletes, advice }: Removal,
  invocation: Invocation,
  context: VerbContext,
): Promise<void> {
  if (copies.length === 0) return;
  const refusal = (override: string): Fault =>
    new Fault(errors['RN-MEMBER-001'], describeOnlyCopies(node, copies), { next: printable(`${advice} ${override}`) });
  if (invocation.flag('ifCopied')) throw refusal('To go on without the data, run the command without --if-copied.');
  const needsAnswer = !invocation.flag('yes') && !invocation.flag('dryRun');
  if (needsAnswer && deletes && !process.stdin.isTTY) throw refusal('To delete the data, add --yes.');
  noteOnlyCopies(node, copies, context);
  context.output.note(printable(`${deletes ? 'This deletes it for good.' : 'The mesh loses it.'} ${advice}`));
  if (needsAnswer && process.stdin.isTTY) await confirm(context.signal);
}

/** For a command that ends a membership without moving data. */
export async function confirmDeparture(
  client: AgentClient,
  node: Pick<NodeView, 'aid' | 'name'>,
  invocation: Invocation,
  context: VerbContext,
): Promise<void> {
  const copies = await onlyCopiesOn(client, node, context.signal);
  const advice = `If the node still works, first run \`robonet node drain ${node.name}\`, and back up what cannot move.`;
  await confirmRemoval({ node: node.name, copies, deletes: false, advice }, invocation, context);
}
