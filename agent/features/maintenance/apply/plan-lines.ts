import { describePrivileges } from '#agent/features/deploy/services/public/containers.ts';
import type { DeploymentPlan } from '#agent/features/deploy/services/public/deployment.ts';
import { remarksOf, textsOf } from '#agent/features/deploy/services/public/plan-texts.ts';
import { printable } from '#core/terminal/table.ts';

/** Returns the lines of an app's deployment plan that the owner must confirm. Empty if the app is unchanged. */
export function linesOf(plan: DeploymentPlan): readonly string[] {
  const { name, spec, lines, needsApproval } = plan;
  if (lines.length + textsOf(plan, 'confirm').length === 0) return [];
  const approval = needsApproval ? [`approve ${describePrivileges(spec, name)}`] : [];
  return [...lines, ...remarksOf(plan), ...approval].map((line) => printable(`app ${name}: ${line}`));
}
