import type { StateKind } from '#agent/platform/feature.ts';
import { APPROVAL, secretUsesOf, SETTINGS } from './authorship.ts';
import { fromStored, storedSettings, toStored } from './migrations.ts';
import { type AlertSettings, alertSettings } from './records.ts';

/**
 * Returns the settings with `change` applied to every node reference. The key-value store refers to nodes by identity,
 * and a backup by name.
 */
function mapNodes(settings: AlertSettings, change: (node: string) => string): AlertSettings {
  return {
    ...settings,
    rules: settings.rules.map((rule) =>
      rule.on === undefined ? rule : { ...rule, on: [...new Set(rule.on.map(change))] },
    ),
    receivers: settings.receivers.map((each) =>
      each.kind === 'command' && each.on !== undefined ? { ...each, on: change(each.on) } : each,
    ),
  };
}

const rules: StateKind<AlertSettings> = {
  kind: 'alert file',
  schema: alertSettings,
  list: ({ store, members }) =>
    store
      .at(SETTINGS, storedSettings)
      .local.list('')
      .entries.map(({ value }) => ({
        name: 'current',
        label: 'with its rules',
        value: mapNodes(fromStored(value), (aid) => members.get(aid)?.name ?? aid),
      })),
  plan: ({ value }, { api, approve, nodes, nodeFor }) => {
    const named = mapNodes(value, nodeFor);
    const settings = mapNodes(named, (name) => nodes.find((node) => node.name === name)?.aid ?? name);
    return {
      writes: [
        { key: `alerts/${SETTINGS}`, value: toStored(settings), except: ['author'] },
        { key: `alerts/${APPROVAL}`, value: secretUsesOf(settings) },
      ],
      // A receiver can run a command, or send a secret to its address.
      grants: named.receivers.map((receiver) => `the receiver ${JSON.stringify(receiver)}`),
      notes: named.rules.flatMap(({ name, on }) => (on === undefined ? [] : [`${name} on ${on.join(', ')}`])),
      apply: () => api.call('alerts.apply', { settings }).then(approve),
    };
  },
};

export const kinds: readonly StateKind[] = [rules];
