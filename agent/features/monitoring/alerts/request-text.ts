import * as z from 'zod';
import {
  access,
  change,
  type Effect,
  inOrderTo,
  onPut,
  type WriteContext,
  type WriteRule,
} from '#agent/platform/contract/request-text.ts';
import { APPROVAL, SETTINGS } from './authorship.ts';
import { fromStored, storedSettings } from './migrations.ts';
import { type Receiver } from './records.ts';

/** Returns only the host of a URL, because the rest may hold a token. */
const hostOf = (url: string): string => new URL(url).host;

function effectOf(receiver: Receiver, { nameOf }: WriteContext): Effect {
  if (receiver.kind === 'command') {
    const node = receiver.on === undefined ? 'any node' : nameOf(receiver.on);
    return access(`run ${JSON.stringify(receiver.command.join(' '))} on ${node} for alerts`);
  }
  return receiver.secret === undefined
    ? change(`send alerts to ${hostOf(receiver.url)}`)
    : access(`send the secret ${receiver.secret} to ${hostOf(receiver.url)} with alerts`);
}

export const rules: readonly WriteRule[] = [
  onPut(SETTINGS, storedSettings, (_rest, stored, context) => {
    const { receivers, rules: alertRules, disabled, heartbeat } = fromStored(stored);
    return inOrderTo('change the alert settings', [
      ...receivers.map((receiver) => effectOf(receiver, context)),
      change(`replace the alert rules with ${alertRules.map(({ name }) => name).join(', ') || 'the built-in ones'}`),
      ...disabled.map((name) => change(`turn off the alert ${name}`)),
      ...(heartbeat === undefined ? [] : [change(`send a heartbeat to ${hostOf(heartbeat)}`)]),
    ]);
  }),
  // The approval key needs no description, because it covers only the settings that the same transaction writes.
  onPut(APPROVAL, z.unknown(), () => []),
];
