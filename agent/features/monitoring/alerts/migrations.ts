/** Converts between the alert settings and their stored form, which approvals cover and which therefore stays. */
import * as z from 'zod';
import { type AlertSettings, alertSettings, type Receiver, receiver } from './records.ts';

/**
 * The stored form of the alert settings. `receivers` holds webhooks, ntfy topics and commands, and
 * `laterReceivers` holds the other kinds.
 */
export const storedSettings = alertSettings.extend({ laterReceivers: z.array(receiver).optional() });

export function toStored(settings: AlertSettings): z.output<typeof storedSettings> {
  const isEarly = ({ kind }: Receiver): boolean => kind === 'webhook' || kind === 'ntfy' || kind === 'command';
  if (settings.receivers.every(isEarly)) return settings;
  return {
    ...settings,
    receivers: settings.receivers.filter(isEarly),
    laterReceivers: settings.receivers.filter((each) => !isEarly(each)),
  };
}

export function fromStored({ laterReceivers = [], ...settings }: z.output<typeof storedSettings>): AlertSettings {
  return { ...settings, receivers: [...settings.receivers, ...laterReceivers] };
}
