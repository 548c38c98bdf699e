/** The change that runs or continues a restore which a node has planned with `backups.plan-restore`. */
import { capitalised } from '#core/terminal/sentence.ts';
import { itemWords } from '#mesh/approvals/secret-titles.ts';
import * as z from 'zod';
import { SESSION_MS, signSession } from '#agent/platform/authority/session.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import { runRestore, summaryOf } from './follow-restore.ts';
import { planLines } from './restore.ts';

export const startRestore = defineChange({
  name: 'backups.start-restore',
  summary: 'Run or continue a restore that a node has planned.',
  method: 'backups.start-restore',
  input: z.strictObject({ node: z.string(), id: z.string().describe('from `backups.plan-restore`') }),
  async plan(job, { api }) {
    const summary = await summaryOf(api, job);
    const { at, newer, notes, failed, operators } = summary;
    return {
      steps: [`restore from the backup of ${at === null ? 'an unknown date' : formatTimestamp(at)}`],
      details: [
        ...[...planLines(summary), ...notes].map(
          (line) => `${line.startsWith('restore ') ? capitalised(line) : line}.`,
        ),
        ...operators.map(({ name, role }) => `Let ${name} in again, as ${role}.`),
      ],
      warnings: [
        ...(newer === null ? [] : [`A newer backup is in ${newer.where}.`]),
        ...failed.map(({ name, error }) => `Cannot restore ${itemWords(name)}: ${error}`),
      ],
      resolved: summary,
    };
  },
  async run(summary, { api, input: job, output, approved, signer }) {
    // The token is reused, because each new token needs a signature from the browser.
    let token: string | undefined;
    let renewAt = -Infinity;
    const { failed } = await runRestore(api, job, summary, {
      show: (_, text) => output.progress(`You can close this page. ${text}`),
      signer,
      async sign(request, origin = { method: 'backups.start-restore', input: {} }) {
        await approved(request, origin as Parameters<typeof approved>[1]).catch((error: unknown) => {
          // The restore itself waits for a request that needs somebody else.
          if (!isFault(error, ERROR_CODE.nodeNotBackOnline)) throw error;
        });
      },
      async session(isSigned = false) {
        if (isSigned || systemClock.mono() < renewAt) return token;
        const key = await signer();
        token = key && (await signSession(key, job.node, Math.round(systemClock.wall()) + SESSION_MS));
        renewAt = systemClock.mono() + SESSION_MS / 2;
        return token;
      },
      signal: new AbortController().signal,
    });
    const details = failed.slice(0, 3).map(({ name, error }) => `Not restored: ${itemWords(name)}: ${error}.`);
    const message =
      failed.length === 0 ? 'The restore is complete.' : `The restore is incomplete (${failed.length} failed).`;
    return { message, details, hasFailed: failed.length > 0, result: { at: summary.at } };
  },
});
