/** Moves a service with its volumes from the terminal, for `volume move` and `app move`. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { reportingWaits } from '#agent/features/cluster/holds/public/report-waits.ts';
import type { Outcome, Runner } from '#agent/platform/changes/change.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { SECOND } from '#core/time/time.ts';
import { moveVolumes } from './data-changes.ts';
import type { Move } from './describe-move.ts';

/** `finish` runs after the move, and may replace its outcome. */
export function runMove(
  { volume, to }: { readonly volume: string; readonly to: string },
  invocation: Invocation,
  context: VerbContext,
  finish = (outcome: Outcome<Move>, _runner: Runner): Promise<Outcome<Move>> => Promise.resolve(outcome),
): Promise<number> {
  const input = { volume, to, acceptLoss: invocation.flag('acceptLoss') };
  const [app] = volume.split('/');
  const progress = input.acceptLoss
    ? `Waiting for ${to} to take over.`
    : `Bringing the copy on ${to} up to date. The service stops only for the last changes.`;
  const run: typeof moveVolumes.run = async (resolved, runner) => {
    const timer = systemClock.after(SECOND, () => runner.output.note(progress));
    const moving = moveVolumes.run(resolved, runner);
    const outcome = await reportingWaits(runner.api, app, runner, moving).finally(() => clearTimeout(timer));
    return finish(outcome, runner);
  };
  return runChange({ ...moveVolumes, run }, input, invocation, context, { document: 'volume-move' });
}
