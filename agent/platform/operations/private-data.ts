/** An operation's private data may hold passwords or keys, so the node stores it as it stores secrets. */
import { Fault } from '#core/errors/fault.ts';
import type { Platform } from '../feature.ts';
import { errors } from './errors.ts';

const LABEL = 'operation';

export async function sealPrivate(platform: Platform, data: unknown): Promise<unknown> {
  return data === undefined ? undefined : (await platform.use('secrets')).sealForSelf(LABEL, JSON.stringify(data));
}

export async function openPrivate(platform: Platform, sealed: unknown): Promise<unknown> {
  if (sealed === undefined) return undefined;
  const text = (await platform.use('secrets')).open(LABEL, sealed as never);
  if (text === undefined) throw new Fault(errors['RN-OPERATION-003'], 'this node has lost the key of its private data');
  return JSON.parse(text);
}
