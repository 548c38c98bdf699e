/** Chooses the nodes that may process speech. */
import { eligibility } from '#agent/platform/workloads/eligibility.ts';
import { Fault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Skill, WYOMING_SKILLS } from './offer.ts';
import { errors } from '../common/errors.ts';

/**
 * Returns the nodes that offer a speech skill, in the order to try: nodes with a Wyoming server, then this node, then
 * by trust. Ineligible nodes, such as a draining node, come last. Any other node than this must have the right to
 * receive audio.
 */
export function nodesFor(skill: Skill, members: readonly NodeView[], ownSkills: readonly string[]): NodeView[] {
  const has = (node: NodeView, name: string): boolean =>
    (node.self ? ownSkills : (node.capabilities?.skills ?? [])).includes(name);
  const isEligible = (node: NodeView): boolean =>
    eligibility(node, { kind: 'voice', on: [], needs: '' }).obstacles.length === 0;
  const rank = (node: NodeView): number =>
    (isEligible(node) ? 8 : 0) +
    (has(node, WYOMING_SKILLS[skill]) ? 4 : 0) +
    (node.self ? 2 : (node.trust?.score ?? 0));
  return members
    .filter(
      (node) =>
        has(node, skill) && (node.self || (node.liveness === 'up' && node.access?.rights.receivesAudio === true)),
    )
    .sort((a, b) => rank(b) - rank(a) || a.name.localeCompare(b.name));
}

export function noEngine(skill: Skill, members: readonly NodeView[]): Fault {
  const what = skill.replace('-', ' ');
  const offering = members.filter(({ self, capabilities }) => !self && capabilities?.skills.includes(skill));
  const untrusted = offering.find(({ liveness, access }) => liveness === 'up' && access?.rights.receivesAudio !== true);
  if (untrusted === undefined) return new Fault(errors.noSpeechEngine, `no reachable node has an engine for ${what}`);
  return new Fault(
    errors.noSpeechEngine,
    `${untrusted.name} has an engine for ${what}, but is not trusted with audio`,
    { next: allowAudio(untrusted) },
  );
}

export function allowAudio({ name, access }: NodeView): string {
  const grants = [...new Set([...(access?.grants ?? []), 'audio'])];
  return `Run \`robonet node allow ${name} ${grants.join(',')}\`, or \`sudo robonet voice setup\` here.`;
}
