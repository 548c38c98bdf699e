/** Answers about where services do not run. Pure. */
import type { VolumeView } from '#agent/features/deploy/volumes/public/schemas.ts';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import type { ServiceView } from '../public/schemas.ts';

/**
 * Returns the state of the service's replica on the node, or `no replica`. Returns undefined if the replica is healthy.
 */
function absenceOf({ replicas }: ServiceView, node: string): string | undefined {
  const state = replicas.find((replica) => replica.node === node)?.state;
  return state === 'healthy' ? undefined : (state ?? 'no replica');
}

function answerOf(
  lead: string,
  heading: string,
  absences: readonly (readonly [name: string, state: string | undefined])[],
): Answer {
  const found = absences.flatMap(([name, state]) => (state === undefined ? [] : [{ name, state }]));
  const names = found.map(({ name, state }) => (state === 'no replica' ? name : `${name} (${state})`));
  return {
    text: `${lead}: ${listOf(names) || 'none'}.`,
    rows: found.map(({ name, state }) => ({ [heading]: name, state })),
  };
}

export function servicesNotOn(node: string, all: readonly ServiceView[], stopped: readonly string[]): Answer {
  const absences = [
    ...all.map((service) => [service.name, absenceOf(service, node)] as const),
    ...stopped.map((name) => [name, 'stopped'] as const),
  ];
  return answerOf(`Mesh services that are not running on ${node}`, 'service', absences);
}

export function nodesWithout(service: ServiceView, members: readonly string[]): Answer {
  const absences = members.map((node) => [node, absenceOf(service, node)] as const);
  return answerOf(`Nodes that are not running ${service.name}`, 'node', absences);
}

/**
 * Describes which services depend on a node, and whether the mesh keeps its quorum without it. Promises no failover.
 */
export function dependantsOf(
  node: string,
  services: readonly ServiceView[],
  volumes: readonly VolumeView[],
  status: StatusAnswer,
): Answer {
  const here = services.filter(({ replicas }) => replicas.some((replica) => replica.node === node));
  const sentences = here.map(({ name }) => {
    const own = volumes.filter(({ service }) => service === name);
    if (own.length === 0) return `${name} runs there and has no volume.`;
    const standbys = own.map(({ copies }) =>
      copies.filter((copy) => copy.isOnline && copy.node !== node).map((copy) => copy.node),
    );
    return standbys.some((nodes) => nodes.length === 0)
      ? `${name} would stop, and no online standby has its data.`
      : `${name} runs there, with a standby on ${listOf([...new Set(standbys.flat())])}; it would lose the writes since the last copy.`;
  });
  if (here.length === 0)
    sentences.push(`${node} does not run ${listOf(services.map(({ name }) => name)) || 'any app'}.`);
  const voters = status.nodes.filter(({ voter }) => voter);
  const remaining = voters.filter(({ name, self, liveness }) => name !== node && (self || liveness === 'up'));
  if (2 * remaining.length <= voters.length)
    sentences.push(`Without ${node} the mesh has no quorum, so nothing would move to another node.`);
  return { text: `${sentences.join(' ')} \`robonet store status\` shows the copies of stored files.` };
}
