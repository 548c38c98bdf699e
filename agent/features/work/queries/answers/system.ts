/** Answers about the operating system's services and network addresses. */
import { networkInterfaces } from 'node:os';
import type { Row } from '#agent/features/work/queries/public/question.ts';
import { SECOND } from '#core/time/time.ts';
import type { Answerer, QuerySources } from './answer.ts';
import { outputOf } from './program.ts';

/** Maps systemd's active states to the `state` column, in the order in which the rows are listed. */
const STATES = new Map([
  ['failed', 'failed'],
  ['activating', 'starting'],
  ['active', 'running'],
  ['reloading', 'running'],
]);

export const services: Answerer = async (around) => {
  const listed = await outputOf(
    'systemctl',
    ['list-units', '--type=service', '--plain', '--no-legend', '--no-pager', '--full'],
    4 * SECOND,
  );
  return [...failingReplicas(around), ...(listed === null ? [{ service: null, state: null }] : serviceRows(listed))];
};

/**
 * Returns a `failed` row for each mesh service that is failing on this node. systemd never lists these as failed,
 * because a replica is restarted again and again.
 */
export function failingReplicas({ health, mesh }: QuerySources): readonly Row[] {
  const { aid } = mesh.ownStatus().self;
  return health
    .current()
    .problems.filter(
      ({ node, problem }) =>
        node?.aid === aid && problem.code === 'SERVICE_FAILING' && problem.text.includes(' is failing'),
    )
    .map(({ problem }) => ({ service: problem.subject ?? null, state: 'failed' }));
}

/**
 * Converts the output of `systemctl list-units` into rows. Its columns are unit, load state, active state, sub-state
 * and description.
 */
export function serviceRows(listed: string): readonly Row[] {
  const units = [...listed.matchAll(/^\s*(\S+)\.service\s+\S+\s+(\S+)/gm)];
  return [...STATES].flatMap(([active, state]) =>
    units.filter((unit) => unit[2] === active).map(([, service = '']) => ({ service, state })),
  );
}

export const addresses: Answerer = () =>
  Object.entries(networkInterfaces())
    .flatMap(([name, infos = []]) => infos.map((info) => ({ name, ...info })))
    .filter(({ internal, address }) => !internal && !/^(fe80:|169\.254\.)/.test(address))
    .sort((a, b) => a.family.localeCompare(b.family))
    .map(({ name, address, mac }) => ({ interface: name, address, mac }));
