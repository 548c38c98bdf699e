import { printable } from '#core/terminal/table.ts';
import type { DeploymentPlan, Effect } from './deployment.ts';

export const textsOf = ({ effects }: DeploymentPlan, level: Effect['level']): string[] =>
  effects.filter((effect) => effect.level === level).map(({ text }) => printable(text));

/** Returns the notices and warnings that a dry run prints besides the changes. */
export const remarksOf = ({ effects }: DeploymentPlan): string[] =>
  effects.filter(({ level, kind }) => level !== 'change' && kind !== 'grant').map(({ text }) => printable(text));
