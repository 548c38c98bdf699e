/** Every verb of `robonet` as one table, by topic; what a verb does is loaded only when it runs, so that the program starts fast. */
import { actionVerbs } from '#agent/features/actions/commands.ts';
import { approvalVerbs } from '#agent/features/approvals/commands.ts';
import { colonizeVerb } from '#agent/features/onboarding/commands.ts';
import { socketOption } from '#agent/cli/connection.ts';
import { federationVerb } from '#agent/features/federation/commands.ts';
import { fileVerb } from '#agent/features/actions/file-commands.ts';
import { lookVerbs } from '#agent/features/status/commands.ts';
import { memberVerbs } from '#agent/features/members/commands.ts';
import { scheduleVerb } from '#agent/features/workflows/commands.ts';
import { selfVerbs } from '#agent/runtime/commands.ts';
import { workVerbs } from '#agent/features/tasks/commands.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { type ProgramSpec, under } from '#core/node/command-line/verb.ts';

/** The whole program. */
export const robonetProgram: ProgramSpec = {
  name: 'robonet',
  version: buildIdentity.version,
  summary: 'Small computers on a LAN become one mesh, without a server, an account or the internet.',
  options: [socketOption],
  examples: [
    ['robonet init home', 'found a mesh'],
    ['robonet join', 'become a member of the mesh in sight'],
    ['robonet status', 'who is here and what is wrong'],
    ['robonet run -- uname -a', 'a command on the node that fits best'],
    ['robonet doctor', 'explain silence'],
  ],
  cleanUpMsMax: 15_000,
  verbs: [
    ...under('See what is there', lookVerbs),
    ...under('Members and other meshes', [...memberVerbs, colonizeVerb, federationVerb]),
    ...under('Work', [...workVerbs, scheduleVerb]),
    ...under('Look after machines', [...actionVerbs, fileVerb]),
    ...under('Decide together', approvalVerbs),
    ...under('This node', selfVerbs),
  ],
};
