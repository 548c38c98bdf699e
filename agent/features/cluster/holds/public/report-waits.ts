/** Explains to the user of a command that its call is waiting for a hold. */
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Reporter } from '#agent/platform/contract/work-context.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { printable } from '#core/terminal/table.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { describeWait } from './describe-wait.ts';

const FIRST_DELAY_MS = 2 * SECOND;

/** Awaits `work`, and meanwhile prints each postponed change of `app`, or of whole nodes if `app` is undefined. */
export async function reportingWaits<Result>(
  client: ApiCaller,
  app: string | undefined,
  { output }: { readonly output: Pick<Reporter, 'note'> },
  work: Promise<Result>,
): Promise<Result> {
  const ending = new AbortController();
  const { signal } = ending;
  const shown = new Set<string>();
  const report = async (): Promise<void> => {
    for (let delayMs = FIRST_DELAY_MS; ; delayMs = nextBackoffMs(delayMs, MINUTE)) {
      await systemClock.sleep(delayMs, { signal });
      const nodes = await client.call('holds.list', {}, { signal });
      for (const { node, waiting } of nodes) {
        for (const change of waiting.filter((each) => (each.app ?? undefined) === app)) {
          const line = describeWait(node, app, `${change.what} waits for ${change.waitsFor}`);
          if (!shown.has(line)) output.note(printable(line));
          shown.add(line);
        }
      }
    }
  };
  // The notes are optional.
  report().catch(() => undefined);
  return work.finally(() => ending.abort());
}
