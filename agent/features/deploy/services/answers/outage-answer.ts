/** Answers what happens to the apps, and to everything else, if a node fails or is restarted. */
import { consequencesOf, findMember } from '#agent/features/cluster/changes/public/node-plan.ts';
import { warningsOf } from '#agent/features/cluster/changes/public/wording.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import { type Consequence, mergedConsequences } from '#agent/platform/health/consequence.ts';
import type { Availability } from '#agent/platform/inventory/item.ts';
import type { ServiceView } from '../public/schemas.ts';

/** Gives the consequences that the plan of a restart shows. */
export async function restartAnswer(apps: readonly ServiceView[], node: string, api: ApiCaller): Promise<Answer> {
  return answerOf(apps, node, await consequencesOf(api, await findMember(api, node), 'stop'));
}

/**
 * A node that fails hands nothing over, so an app may fare otherwise than in a restart. For the apps, this gives the
 * availability that `status` reports.
 */
export async function failureAnswer(apps: readonly ServiceView[], node: string, api: ApiCaller): Promise<Answer> {
  const member = await findMember(api, node);
  const ofRestart = await consequencesOf(api, member, 'stop');
  // An offline node has failed already.
  if (!member.self && member.liveness !== 'up') return answerOf(apps, node, ofRestart);
  const availabilities = await api.call('status.availability', {});
  const ofFailure = ofRestart.map((each) => {
    const availability = availabilities.find(({ service }) => each.kind === 'app' && service === each.name);
    return availability === undefined ? each : inFailure(each, availability, member.name);
  });
  return answerOf(apps, node, mergedConsequences(ofFailure));
}

function inFailure(
  ofRestart: Consequence,
  { service, survives, text, reason }: Availability,
  node: string,
): Consequence {
  const { kind, name, impact } = ofRestart;
  const fate = reason === undefined ? text : `stops if ${node} fails: ${reason}`;
  if (!survives.includes(node)) return { kind, name, impact: 'stops', text: `${service} ${fate}` };
  if (impact !== 'stops') return ofRestart;
  return { kind, name, impact: 'moves', text: `${service} goes on, on another node` };
}

function answerOf(apps: readonly ServiceView[], node: string, consequences: readonly Consequence[]): Answer {
  const elsewhere = apps.filter(
    ({ name, replicas }) =>
      !replicas.some((replica) => replica.node === node) && !consequences.some((each) => each.name === name),
  );
  const rest = elsewhere.length === 0 ? [] : [`${node} does not run ${listOf(elsewhere.map(({ name }) => name))}.`];
  return { text: [...warningsOf({ steps: [], consequences }), ...rest].join(' ') || `Nothing depends on ${node}.` };
}
