/** `deploy.mode`, `deploy.update_config` and the variables by node. An app's containers share a node, so these apply to all. */
import { child, entriesOf, type Field, textOf } from '#agent/lib/compose/field.ts';
import type { Draft } from './draft.ts';
import { millisecondsOf, numberOf, type Settings } from './settings.ts';

/**
 * Returns the definition's fields for the mode, the update stages and the variables by node. The definition's schema
 * validates them later.
 */
export function rolloutOf(draft: Draft, services: readonly Field[], settings: Settings): Record<string, unknown> {
  const shared = (...keys: readonly string[]): Field | undefined => {
    const [first, ...others] = services.flatMap((service) => draft.take(service, 'deploy', ...keys) ?? []);
    for (const { at } of others.filter((other) => textOf(other) !== textOf(first)))
      draft.findings.warn(
        'sharedRollout',
        at,
        `the services of an app share deploy.${keys.join('.')}, so only the first is applied`,
      );
    return first;
  };
  const hasMode = (service: Field): boolean => child(service, 'deploy', 'mode')?.value === 'global';
  const mode = services.every(hasMode) ? textOf(shared('mode')) : undefined;
  const fields = { mode, nodeEnv: nodeEnvOf(draft, child(settings.field, 'environment')) };
  const configs = services.flatMap((service) => child(service, 'deploy', 'update_config') ?? []);
  if (configs.length === 0 || (mode === undefined && (settings.fields.replicas ?? 1) <= 1)) return fields;
  for (const config of configs) if (child(config, 'order')?.value === 'stop-first') draft.take(config, 'order');
  return {
    ...fields,
    updateParallelism: numberOf(shared('update_config', 'parallelism')) ?? 1,
    updateDelayMs: millisecondsOf(shared('update_config', 'delay')),
    updateMonitorMs: millisecondsOf(shared('update_config', 'monitor')),
    updateFailureAction: mode && shared('update_config', 'failure_action')?.value,
    updateMaxFailureRatio: mode && numberOf(shared('update_config', 'max_failure_ratio')),
  };
}

function nodeEnvOf(draft: Draft, field: Field | undefined): unknown {
  const valuesOf = (where: string, variables: Field): unknown =>
    Object.fromEntries(entriesOf(variables).map(([name, value]) => [name, draft.valueOf(value, `${where} ${name}`)]));
  return field && Object.fromEntries(entriesOf(field).map(([where, variables]) => [where, valuesOf(where, variables)]));
}
