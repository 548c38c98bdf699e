/** Turns on the watchdog of a system that roboNet manages, and reports the boots that followed no shutdown. */
import * as z from 'zod';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { POWER } from '#agent/platform/system/power.ts';
import { RESTART_CAUSES, type RestartCause, WATCHDOG } from '#agent/platform/system/watchdog.ts';
import { DAY } from '#core/time/time.ts';

/** How long an unexpected restart is reported, because the owner may look only once a month. */
const REPORTED_DAYS = 35;
const RESTARTS_MAX = 100;

const savedRestarts = z.array(z.object({ boot: z.string(), at: z.number(), cause: z.enum(RESTART_CAUSES) }));
export type Restarts = z.infer<typeof savedRestarts>;

const TEXTS: Readonly<Record<RestartCause, string>> = {
  panic: 'restarted after a kernel panic',
  watchdog: 'hung or panicked, and its watchdog restarted it',
  unknown: 'restarted without a shutdown, after a power cut or by its watchdog',
};

export async function enableWatchdog({ machine, state, clock }: Platform): Promise<Restarts> {
  const file = state.file({ name: 'restarts.json', isCache: true });
  const known = file.readJson((json) => savedRestarts.parse(json)).value ?? [];
  const cause = await machine.use(WATCHDOG).enable();
  const boot = machine.use(POWER).bootId();
  if (cause === undefined || known.at(-1)?.boot === boot) return known;
  const restarts = [...known, { boot, at: clock.wall(), cause }].slice(-RESTARTS_MAX);
  file.writeJson(restarts);
  return restarts;
}

export function reportRestarts({ health, clock }: Platform, restarts: Restarts): void {
  for (const cause of RESTART_CAUSES) {
    const problem = problemOf(cause, restarts, clock.wall());
    if (problem === undefined) health.clear(cause);
    else health.raise(cause, problem);
  }
}

function problemOf(cause: RestartCause, restarts: Restarts, now: number): Problem | undefined {
  const recent = restarts.filter((each) => each.cause === cause && Math.abs(now - each.at) < REPORTED_DAYS * DAY);
  const last = recent.at(-1);
  if (last === undefined) return undefined;
  const count = recent.length > 1 ? `${String(recent.length)} times in ${String(REPORTED_DAYS)} days, last ` : '';
  return {
    code: 'UNEXPECTED_RESTART',
    subject: cause,
    // An unknown cause is only a notice, because most such machines are turned off by pulling the plug.
    severity: cause !== 'unknown' && Math.abs(now - last.at) < DAY ? 'warning' : 'notice',
    text: `this machine ${TEXTS[cause]} (${count}on ${new Date(last.at).toISOString().slice(0, 10)})`,
    next: 'If it happens again, check its power supply, its cooling and its card.',
  };
}
