/** The problems of a scheduled command. Pure. */
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise } from '#core/errors/advice.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { ScheduleStatus } from '../public/schemas.ts';

export function scheduleProblems(app: string, status: ScheduleStatus, here: string): readonly Problem[] {
  const { name, container, last, next, overdue, runningSince } = status;
  const command = `the scheduled command ${name} of ${app}`;
  const common = { severity: 'warning', subject: `${app} ${name}`, service: app } as const;
  const problems: Problem[] = [];
  const former = last?.node === undefined || last.node === here ? undefined : last.node;
  const node = former ?? here;
  const logCall = ['services.logs', { name: app, container, node }] as const;
  const logs = remedy('reads', `app logs ${app} ${container} --on ${node}`, logCall, { role: 'user' });
  const run = remedy('repairs', `app run ${app} --schedule ${name}`, [
    'services.run-schedule',
    { name: app, schedule: name },
  ]);
  const restart = remedy('repairs', `app restart ${app} ${container}`, [
    'services.restart-container',
    { name: app, container },
  ]);
  const containers = remedy('reads', `app ps ${app}`, ['services.list', { name: app }]);
  if (last?.failure !== undefined)
    problems.push({
      ...common,
      code: 'SCHEDULED_COMMAND_FAILED',
      ...(former !== undefined && { scope: 'mesh' }),
      text: `${command} has failed${former === undefined ? '' : ` on ${former}`} (${formatTimestamp(last.at)}): ${last.failure}`,
      ...advise`Read ${logs}, and correct the cause. To try it again before its next time, run ${run}.`,
    });
  if (overdue !== undefined)
    problems.push({
      ...common,
      code: 'SCHEDULED_COMMAND_MISSED',
      text: `${command} has missed its time ${formatTimestamp(next)}, because ${overdue}`,
      ...(runningSince === undefined
        ? advise`It runs once the container does. See ${containers}.`
        : advise`If that run hangs, run ${restart}.`),
      dependsOn: [fact('serving', app)],
    });
  return problems;
}
