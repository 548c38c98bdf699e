/** The problems of a scheduled command. Pure. */
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { ScheduleStatus } from '../public/schemas.ts';

export function scheduleProblems(app: string, status: ScheduleStatus, here: string): readonly Problem[] {
  const { name, container, last, next, overdue, runningSince } = status;
  const command = `the scheduled command ${name} of ${app}`;
  const common = { severity: 'warning', subject: `${app} ${name}`, service: app } as const;
  const problems: Problem[] = [];
  const former = last?.node === undefined || last.node === here ? undefined : last.node;
  if (last?.failure !== undefined)
    problems.push({
      ...common,
      code: 'SCHEDULED_COMMAND_FAILED',
      ...(former !== undefined && { scope: 'mesh' }),
      text: `${command} has failed${former === undefined ? '' : ` on ${former}`} (${formatTimestamp(last.at)}): ${last.failure}`,
      next: `Read \`robonet app logs ${app} ${container} --on ${former ?? here}\`, and correct the cause. To try it again before its next time, run \`robonet app run ${app} --schedule ${name}\`.`,
    });
  if (overdue !== undefined)
    problems.push({
      ...common,
      code: 'SCHEDULED_COMMAND_MISSED',
      text: `${command} has missed its time ${formatTimestamp(next)}, because ${overdue}`,
      next:
        runningSince === undefined
          ? `It runs once the container does. See \`robonet app ps ${app}\`.`
          : `If that run hangs, end it with \`robonet app restart ${app} ${container}\`.`,
      dependsOn: [fact('serving', app)],
    });
  return problems;
}
