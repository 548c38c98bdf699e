import type { StateKind } from '#agent/platform/feature.ts';
import { SETTINGS } from './authorship.ts';
import { type AlertSettings, alertSettings, fromStored, storedSettings } from './records.ts';

const rules: StateKind<AlertSettings> = {
  kind: 'alert file',
  schema: alertSettings,
  list: ({ store }) =>
    store
      .at(SETTINGS, storedSettings)
      .local.list('')
      .entries.map(({ value }) => ({ name: 'current', label: 'with its rules', value: fromStored(value) })),
  plan: ({ value: settings }, { api, approve }) => ({
    // A receiver can run a command, or send a secret to its address.
    grants: settings.receivers.map((receiver) => `the receiver ${JSON.stringify(receiver)}`),
    apply: () => api.call('alerts.apply', { settings }).then(approve),
  }),
};

export const kinds: readonly StateKind[] = [rules];
