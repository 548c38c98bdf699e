/** The `robonet` command line, assembled from the features. */
import { commandTree } from '#agent/cli/command-tree.ts';
import { contextOption, socketOption } from '#agent/cli/connection.ts';
import { generalCommands } from '#agent/runtime/commands.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import type { ProgramSpec } from '#core/node/command-line/verb.ts';
import { features } from './features.ts';

/** The whole program. */
export const robonetProgram: ProgramSpec = {
  name: 'robonet',
  version: buildIdentity.version,
  summary: 'Small computers on a LAN become one mesh, without a server, an account or the internet.',
  options: [socketOption, contextOption],
  examples: [
    ['robonet init home', 'found a mesh'],
    ['robonet join', 'become a member of the mesh in sight'],
    ['robonet status', 'who is here and what is wrong'],
    ['robonet run -- uname -a', 'a command on the node that fits best'],
    ['robonet doctor', 'explain silence'],
  ],
  cleanUpMsMax: 15_000,
  verbs: commandTree([...features.flatMap((feature) => feature.commands?.(features) ?? []), ...generalCommands(features)]),
};
