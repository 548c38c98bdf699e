/** What a caller sees of a definition. Pure. */
import { findInArguments, findPasswords, merged, optionOf, replaceSpans } from '#agent/lib/secrets/passwords.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { ContainerSpec, ContainerValue } from '#agent/platform/workloads/container-spec.ts';
import type { ScheduleSpec, ServiceSpec } from './spec.ts';
import { mapRecord, withValues } from './values.ts';
import { versionOf } from './versions.ts';

export const HIDDEN = '(hidden)';

/**
 * Replaces each value with a reference to the value in the same place of the stored version `origin`. A deployment
 * resolves it. A reference ends with `HIDDEN`, so an agent that cannot resolve it refuses the definition.
 */
export function withReferences(spec: ServiceSpec, origin = spec): ServiceSpec {
  return withValues({ ...spec, sealed: undefined }, () => `${versionOf(origin).slice(0, 8)}:${HIDDEN}`);
}

/** Returns the start of the version that a reference names. Undefined for any other value. */
export const versionOfHidden = (value: string): string | undefined => /^([\da-f]{8}):\(hidden\)$/.exec(value)?.[1];

/**
 * Viewers and users see no value of a variable and no argument of a command, because not every password can be
 * recognised. Whoever may deploy gets the exact definition, because they may change it and send it back.
 */
export function specFor({ role, deviceMethods = [], isOwnRead }: Principal, spec: ServiceSpec): ServiceSpec {
  if (spec.sealed !== undefined) return withReferences(spec);
  if (isOwnRead === true) return spec;
  if (role === 'admin' || role === 'local' || deviceMethods.includes('services.deploy')) return spec;
  return { ...spec, ...withHiddenValues(spec, 'all') };
}

export type HiddenValues = 'all' | 'passwords';

/** Returns the definition with `HIDDEN` for the chosen values of its variables and words of its commands. */
export function withHiddenValues(spec: Partial<ServiceSpec>, which: HiddenValues): Partial<ServiceSpec> {
  const { command, healthCommand, env, nodeEnv, containers, schedules } = spec;
  const known = passwordsInVariables(spec);
  const hide = <Value extends ContainerValue>(value: Value, name: string): Value | string =>
    typeof value === 'string' ? replaceSpans(value, findPasswords(name, value, known), () => HIDDEN) : value;
  const ofVariable = <Value extends ContainerValue>(value: Value, name: string): Value | string =>
    which === 'all' && typeof value === 'string' ? HIDDEN : hide(value, name);
  const ofWords = <Value extends ContainerValue>(words: readonly Value[]): (Value | string)[] => {
    const inCommand = findInArguments(words.map((word) => (typeof word === 'string' ? word : '')));
    return words.map((word, index) => {
      if (typeof word !== 'string') return word;
      if (which === 'all') return HIDDEN;
      const spans = [...findPasswords(optionOf(words[index - 1]), word, known), ...(inCommand[index] ?? [])];
      return replaceSpans(word, merged(word, spans), () => HIDDEN);
    });
  };
  // Only outside a container is the first word certain to be a program.
  const ofProgram = (words: readonly string[]): string[] => [...words.slice(0, 1), ...ofWords(words).slice(1)];
  const ofContainer = (container: ContainerSpec): ContainerSpec => {
    const { entrypoint, command: words, environment, healthCheck, mounts } = container;
    return {
      ...container,
      ...(entrypoint && { entrypoint: ofWords(entrypoint) }),
      ...(words && { command: ofWords(words) }),
      ...(environment && { environment: mapRecord(environment, ofVariable) }),
      ...(healthCheck?.command && { healthCheck: { ...healthCheck, command: ofWords(healthCheck.command) } }),
      ...(mounts && {
        mounts: mounts.map((each) => {
          if (each.type === 'share') return { ...each, options: ofVariable(each.options, '') };
          return each.type === 'text' ? { ...each, content: ofVariable(each.content, '') } : each;
        }),
      }),
    };
  };
  const ofSchedule = (schedule: ScheduleSpec): ScheduleSpec => {
    const words = ofWords([schedule.command].flat());
    return { ...schedule, command: Array.isArray(schedule.command) ? words : (words[0] ?? HIDDEN) };
  };
  return {
    ...spec,
    ...(command && { command: ofProgram(command) }),
    ...(healthCommand && { healthCommand: ofProgram(healthCommand) }),
    ...(env && { env: mapRecord(env, ofVariable) }),
    ...(nodeEnv && { nodeEnv: mapRecord(nodeEnv, (variables) => mapRecord(variables, ofVariable)) }),
    ...(schedules && { schedules: mapRecord(schedules, ofSchedule) }),
    ...(containers && { containers: mapRecord(containers, ofContainer) }),
  };
}

function passwordsInVariables({ env = {}, nodeEnv = {}, containers = {} }: Partial<ServiceSpec>): readonly string[] {
  const sets: readonly Readonly<Record<string, ContainerValue>>[] = [
    env,
    ...Object.values(nodeEnv),
    ...Object.values(containers).map(({ environment = {} }) => environment),
  ];
  return sets
    .flatMap((variables) => Object.entries(variables))
    .flatMap(([name, value]) =>
      typeof value === 'string' ? findPasswords(name, value).map((span) => value.slice(...span)) : [],
    );
}
