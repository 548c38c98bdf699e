/** Answers about where services do not run. Pure. */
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
