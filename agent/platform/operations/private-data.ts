/** An operation's private data may hold passwords or keys, so a node stores it as it stores secrets. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Platform } from '../feature.ts';
import type { StateFile } from '../state/state-file.ts';
import { errors } from './errors.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';

const LABEL = 'operation';

export const privateFile = ({ state }: Platform, id: string): StateFile =>
  state.file({ name: `private-${id}.json`, isCache: true });

export async function keepPrivate(platform: Platform, id: string, data: unknown): Promise<void> {
  const text = JSON.stringify(data);
  if (Buffer.byteLength(text) > LIMITS.privateBytesMax)
    throw new Fault(
      ERROR_CODE.invalidRequest,
      `an operation's private data has at most ${LIMITS.privateBytesMax} bytes`,
    );
  const secrets = await platform.use('secrets');
  privateFile(platform, id).writeJson(secrets.sealForSelf(LABEL, text));
}

export async function openPrivate(platform: Platform, id: string): Promise<unknown> {
  const sealed = privateFile(platform, id).readJson((json) => json, 2 * LIMITS.privateBytesMax).value;
  const text = sealed === undefined ? undefined : (await platform.use('secrets')).open(LABEL, sealed as never);
  if (text === undefined) throw new Fault(errors.operationNotAuthorized, 'this node has lost its private data');
  return JSON.parse(text);
}
