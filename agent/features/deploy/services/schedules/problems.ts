/** The problems of an app's scheduled commands. Commands with the same cause share one problem. Pure. */
import { namesOf } from '#agent/features/cluster/status/public/verdict.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { fact } from '#agent/platform/health/obligation.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { advise } from '#core/errors/advice.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { ScheduleStatus } from '../public/schemas.ts';

type Alike = readonly ScheduleStatus[];

export function scheduleProblems(app: string, statuses: readonly ScheduleStatus[], here: string): readonly Problem[] {
  const failures = Map.groupBy(
    statuses,
    ({ container, last }) => `${container} ${last?.node ?? here} ${last?.failure}`,
  );
  const misses = Map.groupBy(statuses, ({ container, overdue }) => `${container} ${overdue}`);
  return [
    ...failures.values().flatMap((alike) => failed(app, alike, here)),
    ...misses.values().flatMap((alike) => missed(app, alike)),
  ];
}

function commonTo(app: string, alike: Alike): Pick<Problem, 'severity' | 'subject' | 'service'> {
  return { severity: 'warning', subject: [app, ...alike.map(({ name }) => name)].join(' '), service: app };
}

/** Returns the subject and the auxiliary verb of a sentence about the commands. */
function commandsHave(app: string, alike: Alike): string {
  const names = namesOf(
    alike.map(({ name }) => name),
    ' and ',
  );
  return alike.length > 1
    ? `the scheduled commands ${names} of ${app} have`
    : `the scheduled command ${names} of ${app} has`;
}

function failed(app: string, alike: Alike, here: string): readonly Problem[] {
  const [first] = alike;
  if (first?.last?.failure === undefined) return [];
  const { name, container } = first;
  const { failure, node = here } = first.last;
  const latest = Math.max(...alike.map(({ last }) => last?.at ?? 0));
  const logCall = ['services.logs', { name: app, container, node }] as const;
  const logs = remedy('reads', `app logs ${app} ${container} --on ${node}`, logCall, { role: 'user' });
  const run = remedy('repairs', `app run ${app} --schedule ${name}`, [
    'services.run-schedule',
    { name: app, schedule: name },
  ]);
  return [
    {
      ...commonTo(app, alike),
      code: 'SCHEDULED_COMMAND_FAILED',
      ...(node !== here && { scope: 'mesh' }),
      text: `${commandsHave(app, alike)} failed${node === here ? '' : ` on ${node}`} (${formatTimestamp(latest)}): ${failure}`,
      ...(alike.length > 1 && {
        plain: {
          data: 'Whatever those commands save or clean up is out of date.',
          step: "Read the app's log, and correct the cause. Each command runs again at its next time.",
        },
      }),
      ...advise`Read ${logs}, and correct the cause. To try ${alike.length > 1 ? name : 'it'} again before its next time, run ${run}.`,
    },
  ];
}

function missed(app: string, alike: Alike): readonly Problem[] {
  const [first] = alike;
  if (first?.overdue === undefined) return [];
  const { container, overdue, runningSince } = first;
  const earliest = formatTimestamp(Math.min(...alike.map(({ next }) => next)));
  const time = alike.length > 1 ? `their times since ${earliest}` : `its time ${earliest}`;
  const restart = remedy('repairs', `app restart ${app} ${container}`, [
    'services.restart-container',
    { name: app, container },
  ]);
  const containers = remedy('reads', `app ps ${app}`, ['services.list', { name: app }]);
  return [
    {
      ...commonTo(app, alike),
      code: 'SCHEDULED_COMMAND_MISSED',
      text: `${commandsHave(app, alike)} missed ${time}, because ${overdue}`,
      ...(runningSince === undefined
        ? advise`${alike.length > 1 ? 'They run' : 'It runs'} once the container does. See ${containers}.`
        : advise`If that run hangs, run ${restart}.`),
      dependsOn: [fact('serving', app)],
    },
  ];
}
