/** `robonet node restore NODE`. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import { outcomeOf, replace, replaceNode, type Replacing } from '../public/replacement-change.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { nameOfCaller } from '#agent/features/cluster/approvals/public/signing.ts';
import { recoveryLines } from '#agent/features/storage/objects/public/recovery-file.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { type RestorePart, restoresPart } from '../public/replacement.ts';
import type { ReplacementPlan } from '../public/replacement-plan.ts';
import { restoreBackup } from './restore-command.ts';
import { keysOf } from './target-options.ts';

export async function restoreNode(
  features: () => Promise<readonly Feature[]>,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const by = await nameOfCaller(clientFor(invocation), context);
  const input = { node: invocation.argument(0) ?? '', by, reason: invocation.text('reason') };
  const run = async (plan: ReplacementPlan, replacing: Replacing): Promise<Outcome<object>> => {
    const withKey = { ...replacing, input: { ...input, key: await keyFor(plan, invocation, context) } };
    const first = await replace(plan, withKey);
    const hasMore = await restoreFromHere(features, plan, first.unread ?? [], invocation, context);
    const { failures = [] } = hasMore ? await replace(plan, withKey) : first;
    return outcomeOf(plan, { ...first, failures });
  };
  return runChange({ ...replaceNode, run }, input, invocation, context, {
    asks: 'always',
    document: 'config-change',
  });
}

/**
 * Returns the text of the recovery key, only if the plan restores secrets. Otherwise the secrets key does not leave
 * this computer.
 */
async function keyFor(
  { needsKey }: ReplacementPlan,
  invocation: Invocation,
  context: VerbContext,
): Promise<string | undefined> {
  const keys = needsKey ? await keysOf(invocation, context) : undefined;
  return keys?.secretsKeys.length ? recoveryLines({ ...keys, targets: {} }).join('\n') : undefined;
}

/** Restores, from this computer, the parts whose backup no node could read. Returns whether any part was restored. */
async function restoreFromHere(
  features: () => Promise<readonly Feature[]>,
  { input }: ReplacementPlan,
  unread: readonly RestorePart[],
  invocation: Invocation,
  context: VerbContext,
): Promise<boolean> {
  const quiet = { ...context, output: context.output.withoutDocuments() };
  let hasRestored = false;
  for (const part of unread.filter((each) => restoresPart(input, each))) {
    try {
      const code = await restoreBackup(features, invocation.with([], { ...part, yes: true }), quiet);
      hasRestored ||= (code ?? EXIT.ok) === EXIT.ok;
    } catch (error) {
      if (!isFault(error) || context.signal.aborted) throw error;
      context.output.note(printable(`This computer cannot restore from ${part.from} either: ${error.message}.`));
    }
  }
  return hasRestored;
}
