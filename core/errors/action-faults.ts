import { advise, inTerminal } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { type FaultEntry, NOTHING_CHANGED } from '#core/errors/fault-entry.ts';

export const actionFaults = {
  'RN-ACT-001': {
    title: 'a selected node cannot run this command',
    why: 'The node is offline, lacks the service or package manager, or refused. The message names it.',
    ...NOTHING_CHANGED,
    ...inTerminal('Select other nodes with --on. With --needs or --all, unsuitable nodes are skipped and listed.'),
    retry: 'later',
    exit: EXIT.unavailable,
  },
  'RN-ACT-002': {
    title: 'the mesh would lose quorum',
    why: 'Too few other voters are online. Without this node the mesh would be read-only.',
    effect: 'Nothing was changed on this node.',
    changedNothing: true,
    ...inTerminal(
      'Bring the other voters online (`robonet voters` lists them), or add one with `robonet voters add NODE`.',
    ),
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-ACT-003': {
    title: 'an approved command failed on a node',
    why: 'The mesh approved the command, but it failed on the node. The message has the error from that node.',
    effect: 'The rollout stopped at that node. Earlier nodes keep the change; later nodes did not start.',
    ...inTerminal('Read `robonet events` on that node, fix the cause and run the command again.'),
    retry: 'never',
    exit: EXIT.failed,
  },
  'RN-ACT-004': {
    title: 'a node has not come back online',
    why: 'The node started its step of the rollout and has not reported since. The message names it.',
    effect: 'The remaining nodes wait for it for up to an hour.',
    ...advise`Check that node. ${inTerminal('When it is back, `robonet audit` shows the result.')}`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  'RN-ACT-005': {
    title: 'the command was not confirmed',
    why: 'A change requested with `robonet do`, or a quorum repair, needs a typed confirmation or the plan ID.',
    ...NOTHING_CHANGED,
    ...inTerminal('Read the plan, then add --confirm with its ID.'),
    retry: 'never',
    exit: EXIT.notPermitted,
  },
  'RN-ACT-006': {
    title: 'a program on the node keeps a hold',
    why: "A single request cannot wait for a hold as long as it may last. An admin's `robonet reboot` can.",
    ...NOTHING_CHANGED,
    ...inTerminal('Run the command again when the hold has ended, or end it with `robonet node holds override NODE`.'),
    retry: 'later',
    exit: EXIT.tryAgain,
  },
} as const satisfies Record<string, FaultEntry>;
