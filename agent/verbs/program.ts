/** Every verb of `robonet` as one table, by topic; what a verb does is loaded only when it runs, so that the program starts fast. */
import { actionVerbs } from '#agent/verbs/action-verbs.ts';
import { approvalVerbs } from '#agent/verbs/approval-verbs.ts';
import { colonizeVerb } from '#agent/verbs/colonize-verbs.ts';
import { socketOption } from '#agent/verbs/connection.ts';
import { federationVerb } from '#agent/verbs/federation-verbs.ts';
import { fileVerb } from '#agent/verbs/file-verbs.ts';
import { lookVerbs } from '#agent/verbs/look-verbs.ts';
import { memberVerbs } from '#agent/verbs/member-verbs.ts';
import { scheduleVerb } from '#agent/verbs/schedule-verbs.ts';
import { selfVerbs } from '#agent/verbs/self-verbs.ts';
import { workVerbs } from '#agent/verbs/work-verbs.ts';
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
