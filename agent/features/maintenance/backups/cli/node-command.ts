/** `robonet node restore NODE`. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { nameOfCaller } from '#agent/features/cluster/approvals/public/signing.ts';
import { errors as configErrors } from '#agent/features/cluster/config/public/errors.ts';
import { UNCHANGED } from '#agent/features/cluster/config/public/await-change.ts';
import { submitChange } from '#agent/features/cluster/config/public/submit-change.ts';
import { noteOnlyCopies } from '#agent/features/cluster/members/public/confirm-removal.ts';
import { operate } from '#agent/features/cluster/operations/public/command.ts';
import { recoveryLines } from '#agent/features/storage/objects/public/recovery-file.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import {
  PARTLY_RESTORED,
  replacement,
  replacementNews,
  type ReplacementNews,
  type RestorePart,
  restoresPart,
} from '../public/replacement.ts';
import { planReplacement, type ReplacementPlan } from '../public/replacement-plan.ts';
import { restoreBackup } from './restore-command.ts';
import { keysOf } from './target-options.ts';

export async function restoreNode(
  features: () => Promise<readonly Feature[]>,
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const plan = await planReplacement(client, invocation.argument(0) ?? '');
  const { former } = plan;
  const { board } = plan.input;
  const steps = plan.steps.map(printable);
  if (former !== undefined) noteOnlyCopies(former.name, plan.losses, context);
  if (invocation.flag('dryRun')) return sayWould(context, ...steps);
  // Up to release 0.3, a script needed no --yes after `node forget`.
  if (former === undefined && !invocation.flag('yes') && !process.stdin.isTTY) {
    output.document('config-change', await submitChange(invocation, context, { restore: board.aid }));
    output.line('Restored only the name, labels and settings. For the rest, add --yes.');
    return undefined;
  }
  output.note('About to:', ...steps.map((step) => `  ${step}`), 'Go on only if you have re-flashed it yourself.');
  if (!invocation.flag('yes')) await confirm(signal);

  const first = await replace(client, plan, invocation, context);
  const hasMore = await restoreFromHere(features, plan, first.unread ?? [], invocation, context);
  const { failures = [] } = hasMore ? await replace(client, plan, invocation, context) : first;
  const { delivery = UNCHANGED } = first;
  for (const { text } of failures) output.complain(printable(text));
  // Scripts for release 0.3 expect this error and its exit code.
  const reverted = failures.find(({ code }) => code === 'RN-CONFIG-003');
  if (reverted !== undefined) throw new Fault(configErrors['RN-CONFIG-003'], printable(reverted.text));
  output.document('config-change', { ...delivery, failures: failures.map(({ text }) => text) });
  if (failures.length > 0) return EXIT.partlyFailed;
  output.line(printable(`${board.name} has its place back. \`robonet status\` shows when its apps have started.`));
  return undefined;
}

async function replace(
  client: AgentClient,
  { input, losses, needsKey }: ReplacementPlan,
  invocation: Invocation,
  context: VerbContext,
): Promise<ReplacementNews> {
  let news: ReplacementNews = {};
  const onData = (data: unknown): void => {
    const { unread = [], ...rest } = replacementNews.parse(data);
    news = { ...news, ...rest, unread: [...(news.unread ?? []), ...unread] };
  };
  const signed = { ...input, by: await nameOfCaller(client, context), reason: invocation.text('reason') };
  // The secrets key leaves this computer only if secrets return.
  const keys = needsKey ? await keysOf(invocation, context) : undefined;
  const privateData = keys?.secretsKeys.length ? recoveryLines({ ...keys, targets: {} }).join('\n') : undefined;
  try {
    await operate(client, replacement, signed, context, {
      acceptLosses: losses.map(({ id }) => id),
      privateData,
      onData,
    });
    return news;
  } catch (error) {
    if (!isFault(error, PARTLY_RESTORED)) throw error;
    // The events of a node that has restarted are gone.
    return { failures: [{ code: error.code, text: error.message }], ...news };
  }
}

/** Restores the parts whose backup no node could read, since it may be on this computer. False if none has returned. */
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
      const code = await restoreBackup(features, 'backup restore', invocation.with([], { ...part, yes: true }), quiet);
      hasRestored ||= (code ?? EXIT.ok) === EXIT.ok;
    } catch (error) {
      if (!isFault(error) || context.signal.aborted) throw error;
      context.output.note(printable(`This computer cannot restore from ${part.from} either: ${error.message}.`));
    }
  }
  return hasRestored;
}
