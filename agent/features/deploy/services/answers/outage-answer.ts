/** Answers what happens to the apps, and to everything else, if a node fails or is restarted. */
import { consequencesOf, effectsOf, findMember } from '#agent/features/cluster/changes/public/node-plan.ts';
import { warningsOf } from '#agent/features/cluster/changes/public/wording.ts';
import { listOf } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';
import { type Consequence, mergedConsequences } from '#agent/platform/health/consequence.ts';
import type { Availability } from '#agent/platform/inventory/item.ts';
import type { ServiceView } from '../public/schemas.ts';

const appsWith = (impact: Consequence['impact'], consequences: readonly Consequence[]): string[] =>
  consequences.filter((each) => each.kind === 'app' && each.impact === impact).map(({ name }) => name);

/** Gives the consequences that the plan of a shutdown shows, and names the apps that wait through a reboot instead. */
export async function restartAnswer(apps: readonly ServiceView[], node: string, api: ApiCaller): Promise<Answer> {
  const { aid } = await findMember(api, node);
  const [ofShutdown, ofReboot] = await Promise.all([
    consequencesOf(api, { aid }, 'stop'),
    effectsOf(api, [{ node: aid, change: 'stop', isReboot: true }]),
  ]);
  const answer = answerOf(apps, node, ofShutdown);
  const waiting = appsWith('moves', ofShutdown).filter((name) =>
    appsWith('stops', ofReboot.consequences).includes(name),
  );
  if (waiting.length === 0) return answer;
  const wait = `${listOf(waiting, Infinity)} ${waiting.length === 1 ? 'waits' : 'wait'} for ${node}`;
  return { ...answer, text: `In a reboot, ${wait}. If ${node} is switched off: ${answer.text}` };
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
  const survives = (name: string): boolean =>
    availabilities.find(({ service }) => service === name)?.survives.includes(member.name) !== false;
  const ofFailure = ofRestart
    .filter(({ kind, name }) => kind !== 'address' || survives(name))
    .map((each) => {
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

/** Says first what becomes of the apps, which addresses change, and what else stops or is lost. The rows have the causes and the risks. */
function answerOf(apps: readonly ServiceView[], node: string, consequences: readonly Consequence[]): Answer {
  const appsThat = (impact: Consequence['impact']): string[] => appsWith(impact, consequences);
  const isGrave = ({ kind, impact }: Consequence): boolean =>
    impact === 'loses' || impact === 'unknown' || kind === 'address' || (impact === 'stops' && kind !== 'app');
  const elsewhere = apps.filter(
    ({ name, replicas }) =>
      !replicas.some((replica) => replica.node === node) && !consequences.some((each) => each.name === name),
  );
  const about = (names: readonly string[], ofOne: string, ofSeveral: string): string[] =>
    names.length === 0 ? [] : [`${listOf(names, Infinity)} ${names.length === 1 ? ofOne : ofSeveral}.`];
  const sentences = [
    ...about(appsThat('stops'), 'stops, and no other node takes it over', 'stop, and no other node takes them over'),
    ...about(appsThat('moves'), 'continues on another node', 'continue on other nodes'),
    ...warningsOf({ steps: [], consequences: consequences.filter(isGrave) }),
    ...(consequences.some(({ impact }) => impact === 'degrades') ? [`Without ${node}, more is at risk.`] : []),
    ...(elsewhere.length === 0 ? [] : [`${node} does not run ${listOf(elsewhere.map(({ name }) => name))}.`]),
  ];
  const details = warningsOf({ steps: [], consequences: consequences.filter((each) => !isGrave(each)) });
  if (sentences.length === 0) return { text: details.join(' ') || `Nothing depends on ${node}.` };
  return {
    text: sentences.join(' '),
    rows: details.map((consequence) => ({ consequence })),
    // Why an app fails now does not bear on the question.
    covers: ['SERVICE_FAILING', 'SERVICE_UPDATE_FAILED'],
  };
}
