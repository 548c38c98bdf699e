/** The change that gives a machine with a new system the name, vote, apps and data of its former identity. */
import * as z from 'zod';
import { UNCHANGED } from '#agent/features/cluster/config/public/await-change.ts';
import { defineChange, type Outcome, type RunContext } from '#agent/platform/changes/change.ts';
import { describeOnlyCopies } from '#agent/platform/workloads/holdings.ts';
import { isFault } from '#core/errors/fault.ts';
import { planReplacement, type ReplacementPlan } from './replacement-plan.ts';
import { PARTLY_RESTORED, replacement, replacementNews, type ReplacementNews } from './replacement.ts';
import { secretTitle } from '#mesh/approvals/secret-titles.ts';

const input = z.strictObject({
  node: z.string().max(100).describe('a member, or the fingerprint or identity of a waiting machine'),
  by: z.string().default('the web page').describe('recorded in the history of the settings'),
  reason: z.string().optional(),
  key: z.string().optional().describe('the recovery key, for passwords that only a backup has'),
});

export type Replacing = RunContext<z.output<typeof input>>;

export const replaceNode = defineChange({
  name: 'backups.replace-node',
  summary: 'Give a re-flashed board its name, labels, vote, apps and data back.',
  method: 'config.change',
  input,
  withoutSecrets: ({ key: _key, ...rest }) => rest,
  async plan({ node }, { api }) {
    const planned = await planReplacement(api, node);
    const { steps, losses, lostSecrets } = planned;
    const { name } = planned.input.board;
    return {
      steps,
      warnings: [
        'Go on only if you have re-flashed it yourself. Any machine can claim to be that board.',
        ...lostSecrets.map(
          (secret) =>
            `No other node can decrypt ${secretTitle(secret)}. Afterwards, run \`robonet secret set ${secret} --on ${name}\`.`,
        ),
      ],
      losses,
      lossText: describeOnlyCopies(planned.former?.name ?? planned.input.board.name, losses),
      resolved: planned,
    };
  },
  run: async (planned, context) => outcomeOf(planned, await replace(planned, context)),
});

export async function replace(
  planned: ReplacementPlan,
  { input: { by, reason, key }, operate }: Replacing,
): Promise<ReplacementNews> {
  let news: ReplacementNews = {};
  const onData = (data: unknown): void => {
    const { unread = [], ...rest } = replacementNews.parse(data);
    news = { ...news, ...rest, unread: [...(news.unread ?? []), ...unread] };
  };
  try {
    await operate(replacement, { ...planned.input, by, reason }, { privateData: key, onData });
    return news;
  } catch (error) {
    if (!isFault(error, PARTLY_RESTORED)) throw error;
    // The events of a node that has restarted are gone.
    return { failures: [{ code: error.code, text: error.message }], ...news };
  }
}

export function outcomeOf(
  { input: { board } }: ReplacementPlan,
  { delivery = UNCHANGED, failures = [] }: ReplacementNews,
): Outcome<object> {
  const skipped = failures.map(({ text }) => text);
  return {
    message: skipped.length > 0 ? '' : `${board.name} has its place back, and starts its apps.`,
    hints: skipped.length > 0 ? [] : ['`robonet status` shows when its apps have started.'],
    skipped,
    result: { ...delivery, failures: skipped },
  };
}
