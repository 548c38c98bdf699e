/**
 * A node announces the state of its system among its skills, so that listing the nodes needs no request to any of them.
 */
import { SECOND } from '#core/time/time.ts';
import type { NodeView } from '#mesh/node/state/views.ts';

const REBOOT_SKILL = 'reboot-required';
const UPDATE_SKILL = /^system-update=(running|failed|done)-(\d{1,11})$/;

export interface SystemState {
  readonly needsReboot: boolean;
  /** The node's latest update of packages, if it has had one. */
  readonly update?: { readonly state: string; readonly startedAt: number } | undefined;
}

export function systemSkills({ needsReboot, update }: SystemState): readonly string[] {
  return [
    ...(needsReboot ? [REBOOT_SKILL] : []),
    ...(update === undefined ? [] : [`system-update=${update.state}-${Math.ceil(update.startedAt / SECOND)}`]),
  ];
}

export const isSystemSkill = (skill: string): boolean => skill === REBOOT_SKILL || UPDATE_SKILL.test(skill);

export function systemStateOf({ capabilities }: NodeView): SystemState {
  const skills = capabilities?.skills ?? [];
  const [, state, seconds] = skills.map((skill) => UPDATE_SKILL.exec(skill)).find((match) => match !== null) ?? [];
  return {
    needsReboot: skills.includes(REBOOT_SKILL),
    update: state === undefined ? undefined : { state, startedAt: Number(seconds) * SECOND },
  };
}
