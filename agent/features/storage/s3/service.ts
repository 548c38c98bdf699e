import { LONG_ROUNDS } from '#agent/platform/health/health.ts';
import { randomInt } from 'node:crypto';
import * as z from 'zod';
import type { Objects } from '#agent/features/storage/objects/public/interface.ts';
import type { Platform, Problem, Service } from '#agent/platform/feature.ts';
import { HttpEndpoint } from '#agent/platform/http/endpoint.ts';
import { LOOPBACK } from '#agent/platform/http/loopback.ts';
import { SECOND } from '#core/time/time.ts';
import { type Credentials, deriveCredentials, type Key, type KeyFinder, REGION } from './credentials.ts';
import { CredentialHolders, ROTATION_ADVICE } from './holders.ts';
import { S3_LIMITS, S3_PORT } from './public/limits.ts';
import { NamedKeys } from './named-keys.ts';
import { RevocationCheck } from './revocations.ts';
import { S3Error } from './public/s3-error.ts';
import { dependantItems } from '#agent/platform/inventory/item.ts';

/** How long a rotation waits for the store's new key. If that does not come, `status` still reports the credentials. */
const NEW_KEY_MS_MAX = 10 * SECOND;

const EXPOSED: Problem = {
  code: 'S3_CREDENTIALS',
  severity: 'warning',
  scope: 'mesh',
  text: 'a node that was removed knows the S3 credentials',
  ...ROTATION_ADVICE,
};

export async function start(platform: Platform): Promise<Service<'s3'>> {
  const objects: Objects = await platform.use('objects');
  const generation = platform.store.at('trusted/generation', z.int());
  // The store's first key until the credentials are rotated. A removed node could derive any credentials from a key that it had.
  const sourceKey = platform.store.at('trusted/key', z.string());
  const keyNow = (): string | undefined => sourceKey.local.get('')?.value;
  let cached: Credentials | undefined;
  const credentials = async (): Promise<Credentials> => {
    if (cached !== undefined) return cached;
    const number = generation.local.get('')?.value ?? 0;
    const key = keyNow();
    const derived = await deriveCredentials(objects, number, key);
    if (number !== (generation.local.get('')?.value ?? 0) || key !== keyNow()) return credentials();
    cached = derived;
    return cached;
  };
  const forget = (): void => {
    cached = undefined;
  };
  const unsubscribe = [
    generation.onChange('', forget),
    sourceKey.onChange('', forget),
    platform.members.onChange(forget),
  ];
  /** The store replaces its key within seconds of a node's removal. That node could derive credentials from the old one. */
  const awaitNewKey = async (): Promise<string> => {
    const deadline = platform.clock.mono() + NEW_KEY_MS_MAX;
    while (objects.isExposed(await objects.activeKey()) && platform.clock.mono() < deadline)
      await platform.clock.sleep(SECOND);
    return objects.activeKey();
  };
  const holders = new CredentialHolders(platform);
  const named = new NamedKeys(platform, objects);
  const revocations = new RevocationCheck(platform);
  const findKey: KeyFinder = async (id) => {
    await revocations.catchUp();
    const key = await named.find(id);
    if (key !== undefined) return key;
    if (holders.ended !== null) throw new S3Error('AccessDenied', 'The credentials have ended. See `robonet status`.');
    const own = await credentials();
    if (id !== own.accessKeyId)
      throw new S3Error(
        'InvalidAccessKeyId',
        'The access key is unknown, or was removed or rotated. See `robonet store s3-key list` or `robonet store s3`.',
      );
    return own;
  };
  const open = (key?: Key): ReturnType<Objects['open']> =>
    objects.open({ name: key?.name === undefined ? 'S3' : `S3 key ${key.name}`, via: 's3' });
  const endpoint = new HttpEndpoint(platform, 's3', async () =>
    (await import('./application.ts')).application(open, findKey),
  );
  platform.loop('applying S3 expiry rules', { every: S3_LIMITS.expiryMs, ...LONG_ROUNDS }, async () => {
    // The rules act for the holders of the credentials.
    if (endpoint.status().urls.length === 0 || holders.ended !== null) return;
    const { expire, removeUnusedAmendments } = await import('./expiry.ts');
    const store = await objects.open({ name: 'S3 expiry rule', via: 's3' });
    await expire(store, (keptMs) => platform.state.retention.cutoff(keptMs));
    await removeUnusedAmendments(store);
  });
  await endpoint.restore();
  return {
    api: {
      's3.status': () => {
        const { ended } = holders;
        return { ...endpoint.status(), ...(ended !== null && { ended }) };
      },
      's3.enable': async ({ listen, rotate: isAsked }, { principal }) => {
        await objects.open();
        const rotate = isAsked || holders.ended !== null;
        const isKept = listen === undefined && endpoint.status().urls.length > 0;
        const status = isKept
          ? endpoint.status()
          : await endpoint.enable(listen ?? { host: LOOPBACK, port: S3_PORT, tls: 'off', allowedHosts: [] });
        if (rotate) await sourceKey.as(principal).put('', await awaitNewKey());
        // Random, so that the credentials of an undone rotation never return.
        if (rotate)
          await generation
            .as(principal)
            .put('', randomInt(1, 2 ** 31))
            .then(forget);
        if (rotate)
          platform.authority.record(principal, { code: 'S3_KEY_CHANGED', text: 'the S3 credentials were replaced' });
        await holders.add(principal, rotate);
        return { ...status, region: REGION, ...(await credentials()) };
      },
      's3.keys': () => named.list(),
      's3.add-key': ({ dryRun, ...wanted }, { principal }) => named.add(wanted, principal, dryRun),
      's3.remove-key': ({ name, dryRun }, { principal }) => named.remove(name, principal, dryRun),
      's3.disable': () => endpoint.disable(),
    },
    inventory: (outlook) => [
      ...endpoint.inventory(outlook, 'robonet store s3'),
      ...dependantItems(outlook, (holder) => [
        ...holders.dependants(holder, objects.hasKey(holder.node, keyNow())),
        ...named.dependants(holder),
      ]),
    ],
    problems: () => [
      ...endpoint.problems(),
      ...(endpoint.status().enabled ? [...holders.problems(), ...named.problems()] : []),
      ...(endpoint.status().urls.length > 0 && objects.isExposed(keyNow()) ? [EXPOSED] : []),
    ],
    stop: () => {
      for (const stop of unsubscribe) stop();
      return endpoint.stop();
    },
  };
}
