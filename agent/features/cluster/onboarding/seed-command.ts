/** `seed check` and `seed apply`. A seed is the file on a card that configures a new board. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { RUN_DIRECTORY, SEED_PATH, STATE_DIRECTORY } from '#agent/platform/host/paths.ts';
import { followSeed, seedOrder } from './seed/apply.ts';
import { describeSeedStep } from './seed/plan.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { CLOUD_INIT_FILES } from '#provisioner/seed/seed.ts';

export function checkSeed(invocation: Invocation, { output }: VerbContext): undefined {
  const seed = invocation.argument(0) ?? SEED_PATH;
  // As on the board: Raspberry Pi OS, whose card has cloud-init's files, keeps its own name, network and SSH settings.
  const onlyMesh = CLOUD_INIT_FILES.every((name) => existsSync(join(dirname(seed), name)));
  const { report, steps } = seedOrder({ seed, stateDirectory: '/nonexistent', runDirectory: RUN_DIRECTORY, onlyMesh });
  if (report.state !== 'followed')
    throw new Fault(
      ERROR_CODE.invalidSeedFile,
      existsSync(seed) ? `${seed}: ${report.reason}` : `there is no file ${seed}`,
    );
  output.document('seed', { state: report.state, steps: steps.map(describeSeedStep), warnings: report.warnings ?? [] });
  for (const warning of report.warnings ?? []) output.line(`warning: ${warning}`);
  output.line('The seed is valid. A board would:', ...steps.map((step) => `  ${describeSeedStep(step)}`));
}

/** `robonet seed apply`: run by the image at every start, before the agent. */
export function applySeed(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output } = context;
  const places = {
    seed: invocation.text('seed') ?? SEED_PATH,
    stateDirectory: invocation.text('stateDir') ?? STATE_DIRECTORY,
    runDirectory: invocation.text('runDir') ?? RUN_DIRECTORY,
    onlyMesh: invocation.flag('onlyMesh'),
  };
  const order = seedOrder(places);
  const steps = order.steps.map(describeSeedStep);
  const run = (): ExitCode => {
    const report = followSeed(places, order, (text) => {
      output.detail(text);
    });
    const warnings = report.state === 'followed' ? (report.warnings ?? []) : [];
    for (const warning of warnings) output.line(`warning: ${warning}`);
    output.document('seed', {
      state: report.state,
      reason: report.state === 'followed' ? null : report.reason,
      steps,
      warnings,
    });
    output.line(
      report.state !== 'followed'
        ? report.reason
        : steps.length === 0
          ? 'The seed was already applied; nothing to do.'
          : 'The seed was applied.',
    );
    // A board with a bad seed still starts its agent, which tells the LAN what is wrong.
    return EXIT.ok;
  };
  return runLocalChange({ plan: { steps }, run }, invocation, context);
}
