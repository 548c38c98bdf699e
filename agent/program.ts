/** The `robonet` command line, assembled from the features. */
import { programWith } from '#agent/cli/program-spec.ts';
import { askingForPermits } from '#agent/features/cluster/changes/public/asking.ts';
import type { LoadFeatures } from '#agent/platform/feature.ts';
import { commands as generalCommands } from '#agent/runtime/commands.ts';
import type { ProgramSpec } from '#core/node/command-line/verb.ts';
import { features } from './features.ts';
import './option-names.ts';

const loadFeatures: LoadFeatures = () => Promise.resolve(features);

/** The whole program. */
export const robonetProgram: ProgramSpec = programWith(
  askingForPermits([
    ...features.flatMap((feature) => feature.commands?.(loadFeatures) ?? []),
    ...generalCommands(loadFeatures),
  ]),
);
