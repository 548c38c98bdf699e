/** Moves a service with its volumes from the terminal, for `volume move` and `app move`. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { reportingWaits } from '#agent/features/cluster/holds/public/report-waits.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { SECOND } from '#core/time/time.ts';
import { moveVolumes } from './data-changes.ts';

export function runMove(volume: string, to: string, invocation: Invocation, context: VerbContext): Promise<number> {
  const input = { volume, to, acceptLoss: invocation.flag('acceptLoss') };
  const [app] = volume.split('/');
  const progress = input.acceptLoss
    ? `Waiting for ${to} to take over.`
    : `Bringing the copy on ${to} up to date. The service stops only for the last changes.`;
  const run: typeof moveVolumes.run = (resolved, runner) => {
    const timer = systemClock.after(SECOND, () => runner.output.note(progress));
    const moving = moveVolumes.run(resolved, runner);
    return reportingWaits(runner.api, app, runner, moving).finally(() => clearTimeout(timer));
  };
  return runChange({ ...moveVolumes, run }, input, invocation, context, { document: 'volume-move' });
}
