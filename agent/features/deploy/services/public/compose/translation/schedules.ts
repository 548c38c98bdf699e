/** The scheduled commands under `x-robonet`. */
import { scheduleName, type ScheduleSpec, type ServiceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { child, entriesOf, type Field, FieldError, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { cronWarnings, nextCronTime } from '#agent/platform/time/cron.ts';
import { isTimeZone } from '#core/node/time-zone.ts';
import type { Draft } from './draft.ts';
import type { Settings } from './settings.ts';

/** `running` names the services that get a container. */
export function schedulesOf(draft: Draft, settings: Settings, running: ReadonlySet<string>): ServiceSpec['schedules'] {
  const schedules = entriesOf(child(settings.field, 'schedules')).flatMap(([name, entry]) => {
    const schedule = draft.findings.attempt(() => scheduleOf(draft, name, entry, running));
    return schedule === undefined ? [] : [[name, schedule] as const];
  });
  return schedules.length === 0 ? undefined : Object.fromEntries(schedules);
}

function scheduleOf(draft: Draft, name: string, entry: Field, running: ReadonlySet<string>): ScheduleSpec | undefined {
  const [cron, timezone, service, command, user] = ['cron', 'timezone', 'service', 'command', 'user'].map((key) =>
    child(entry, key),
  );
  const issue = scheduleName.safeParse(name).error?.issues[0];
  if (issue !== undefined) throw new FieldError(entry.at, `the name of a schedule: ${issue.message}`);
  if (cron === undefined) throw new FieldError(entry.at, `${name} needs its times, such as \`cron: '0 3 * * *'\``);
  const words = typeof command?.value === 'object' ? itemsOf(command) : undefined;
  if (command === undefined || (words?.length ?? textOf(command).trim().length) === 0)
    throw new FieldError(entry.at, `${name} needs a \`command\``);
  if (timezone !== undefined && !isTimeZone(textOf(timezone)))
    throw new FieldError(timezone.at, 'timezone: expected a name such as Europe/Berlin');
  checkCron(draft, cron);
  const script = words === undefined ? command : words.find((_, index) => /^-[elu]*c$/.test(textOf(words[index - 1])));
  if (script !== undefined && hidesFailure(textOf(script)))
    draft.findings.warn(
      'ignoredFailure',
      script.at,
      'the run would count as a success after a failure before &&, because another command follows; put each command on a line of its own, or end that line with `|| exit`',
    );

  const { declaredServices } = draft.project;
  const container = service === undefined && declaredServices.length === 1 ? declaredServices[0] : textOf(service);
  if (container === undefined || !declaredServices.includes(container))
    throw new FieldError(
      (service ?? entry).at,
      `${name} needs a \`service\`; choose from: ${declaredServices.join(', ')}`,
    );
  if (!running.has(container)) {
    draft.findings.warn(
      'inactiveSchedule',
      (service ?? entry).at,
      `${name} does not run, because the service ${container} is not enabled`,
    );
    return undefined;
  }
  return {
    cron: textOf(cron),
    container,
    command: words?.map((word) => draft.valueOf(word, 'argument')) ?? draft.valueOf(command, 'argument'),
    ...(timezone && { timezone: textOf(timezone) }),
    ...(user && { user: textOf(user) }),
    ...(textOf(child(entry, 'catch_up')) === 'none' && { skipsMissed: true }),
  };
}

/** Whether a command before the last has the form `A && B`. Even with -e, the shell goes on if A fails. */
function hidesFailure(script: string): boolean {
  const code = script
    .replace(/<<[^]*/, '')
    .replace(/\\.|'[^']*'|"(?:[^"\\]|\\.)*"|(?<=^|\s)#[^\n]*/gs, ' ')
    .replace(/(&&|\|)\s+/g, '$1 ');
  const commands = code.split(/[;\n]/).filter((command) => !/^\s*(?:fi|done|esac|[)}])?\s*$/.test(command));
  const isCondition = (command: string): boolean =>
    /^\s*(?:then\s+|do\s+)?(?:\[\[?|!|test|if|elif|while|until)\s/.test(command);
  return commands
    .slice(0, -1)
    .some((command) => command.includes('&&') && !command.includes('||') && !isCondition(command));
}

function checkCron({ findings }: Draft, cron: Field): void {
  const invalid = new FieldError(
    cron.at,
    "cron: expected a minute, hour, day, month and weekday that occur, such as '0 3 * * *' or '*/5 * * * *'",
  );
  try {
    if (textOf(cron).includes(':') || nextCronTime(textOf(cron), 0, 'UTC') === Infinity) throw invalid;
  } catch {
    throw invalid;
  }
  for (const warning of cronWarnings(textOf(cron))) findings.warn('cronPattern', cron.at, warning);
}
