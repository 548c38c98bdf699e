/** The problems that `robonet status` shows for lost files. */
import { advise } from '#core/errors/advice.ts';
import { remedy } from './remedy.ts';
import type { Problem } from './health.ts';
import type { StateFileLoss } from '../state/state.ts';

/** What a lost state file held and how to recover it, by file or by feature. */
const ADVICE: Readonly<Record<string, readonly [lost: string, next: string]>> = {
  'secrets/node.key': ['the key that opens its secrets', 'Set the secrets again that this node needs.'],
  'secrets/masked.json': [
    'the former values of secrets, which it masked in old logs',
    'Check that no former value is still valid.',
  ],
  tasks: ['some queued tasks, results or skill grants', 'Start missing tasks again, and grant its skills again.'],
  workflows: [
    'some local schedules or admin authorizations',
    'Apply the workflows again that were submitted on this node.',
  ],
  forge: ['its model servers or token counts', 'Add any model server again that is missing.'],
  logs: ['its older log lines', 'Check the disk if this recurs.'],
  metrics: ['its older samples', 'Check the disk if this recurs.'],
};
const ENDPOINT_ADVICE = [
  'the address and token of its HTTP endpoint, which is off',
  'Enable the endpoint again.',
] as const;

export function lossProblem({ feature, name, kind, isRebuilding }: StateFileLoss, nodeName: string): Problem {
  const found = `the file ${name} of ${feature} was ${kind === 'absent' ? 'missing' : `damaged, and is kept as ${name}.damaged-N`}`;
  const common = { severity: 'warning', subject: `${feature}/${name}` } as const;
  if (isRebuilding)
    return {
      ...common,
      code: 'STATE_REBUILDING',
      text: `${found}; it is being rebuilt`,
      next: 'Keep the other nodes online. This clears by itself if one of them has the data.',
    };
  const advice = name.includes('endpoint') ? ENDPOINT_ADVICE : (ADVICE[common.subject] ?? ADVICE[feature]);
  const [lost, next] = advice ?? ['what only that file held', 'Check the disk if this recurs.'];
  const dismiss = remedy('dismisses', `state dismiss --on ${nodeName}`, ['state.dismiss', { node: nodeName }], {
    role: 'admin-key',
  });
  return {
    ...common,
    code: 'STATE_LOST',
    text: `${found}; ${feature} works, but has lost ${lost}`,
    ...advise`${next} Then run ${dismiss}.`,
  };
}
