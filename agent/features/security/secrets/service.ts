import { createPrivateKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod';
import type { Platform, Problem, Service } from '#agent/platform/feature.ts';
import { DamageError } from '#agent/platform/state/state-file.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { ensureDirectory, replaceFile } from '#core/node/disk.ts';
import type { Write } from '#mesh/store/types.ts';
import { howToReplace } from './public/app-secrets.ts';
import { envelope } from '#agent/lib/secrets/schemas.ts';
import type { NewSecret, Secrets } from './contract.ts';
import { errors } from './errors.ts';
import { publicKeyOf, seal, unseal } from '#agent/lib/secrets/envelope.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { MINUTE } from '#core/time/time.ts';
import { leftoverProblems, leftoverSecrets } from './remote-readers.ts';
import { Masks } from './masks.ts';
import { collectReaders } from './readers.ts';
import { Shares } from './shares.ts';
import { revocationText, secretTitle } from '#mesh/approvals/secret-titles.ts';
import { secretInventory } from './inventory.ts';
import { StoredDataKeys } from './data-keys.ts';

const usesPrefix = (aid: string, name: string): string => `nodes/${aid}/${name}/`;

export function start(platform: Platform): Service<'secrets'> {
  const { store, members, clock, redactor, log } = platform;
  const secrets = store.at('approved/', envelope.extend({ setAt: z.number() })).cached();
  const shares = new Shares(platform);
  const approvedReaders = (name: string): readonly string[] =>
    secrets.local.get(name)?.value.readers.map(({ aid }) => aid) ?? [];
  const sharedWith = (name: string): readonly string[] => {
    const entry = secrets.local.get(name);
    return entry === undefined ? [] : shares.nodesOf(name, entry.value);
  };
  const readers = (name: string): readonly string[] => [...approvedReaders(name), ...sharedWith(name)];
  const setAt: Secrets['setAt'] = (name) => secrets.local.get(name)?.value.setAt;
  const readableBy = (node: string): readonly string[] =>
    secrets.local.list('').entries.flatMap(({ key }) => (readers(key).includes(node) ? [key] : []));
  const readingMembers = (name: string): ReturnType<typeof members.list> =>
    members.list().filter(({ aid }) => approvedReaders(name).includes(aid));
  const dependants = (name: string): readonly string[] =>
    members.list().flatMap((member) => {
      const prefix = usesPrefix(member.aid, name);
      return store.local.list(prefix).entries.map(({ key }) => `${key.slice(prefix.length)} on ${member.name}`);
    });

  const deletionOf = (name: string): Write<unknown>[] => [
    { kind: 'delete', key: `approved/${name}` },
    ...members.list().map(({ aid }) => ({ kind: 'delete-prefix', prefix: usesPrefix(aid, name) }) as const),
  ];

  const writesOf = ({ name, envelope: sealed, replaces }: NewSecret): Write<unknown>[] => [
    { kind: 'put', key: `approved/${name}`, value: { ...sealed, setAt: clock.now().wall } },
    ...replaces.filter((other) => other !== name).flatMap(deletionOf),
  ];

  const masks = new Masks(platform, () => nodeKey(platform.state));
  const masking = platform.health.loop('masking secrets');
  const ownEnvelopes = (): Parameters<Masks['update']>[0] =>
    secrets.local.list('').entries.map(({ key, value }) => ({ key, value: shares.ownEnvelope(key, value) }));
  const mask = (): void => void masking.run(() => masks.update(ownEnvelopes()));
  const unsubscribe = store.onChange('', mask);
  mask();

  const read: Secrets['read'] = async (name, dependant, { allowStale = false, isUse = true } = {}) => {
    const entry = allowStale ? secrets.local.get(name) : await secrets.get(name);
    if (entry === undefined)
      throw new Fault(errors.secretNotFound, `${dependant} needs ${secretTitle(name)}, which was revoked or never set`);
    const self = members.self();
    const value = readers(name).includes(self.aid)
      ? unseal(name, shares.ownEnvelope(name, entry.value), nodeKey(platform.state))
      : undefined;
    if (value === undefined)
      throw new Fault(
        errors.secretNotReadable,
        `${dependant} needs ${secretTitle(name)}, which was not set for ${self.name}`,
      );
    redactor.add(value);
    const use = usesPrefix(self.aid, name) + dependant;
    if (isUse && store.local.get(use) === undefined)
      store
        .put(use, true)
        .catch((error: unknown) => log('warning', `the use of secret ${name} was not recorded: ${messageOf(error)}`));
    return value;
  };

  const share: Secrets['share'] = async (name, node) => {
    const entry = await secrets.get(name);
    if (entry !== undefined) await shares.add(name, entry.value, node, nodeKey(platform.state));
  };

  let leftovers: readonly Problem[] = [];
  const wakeOn = [(wake: () => void) => secrets.onChange('', wake), (wake: () => void) => members.onChange(wake)];
  platform.loop('checking the secrets of remote devices', { every: MINUTE, startNow: true, wakeOn }, async () => {
    leftovers = isRemote(members.self()) ? [] : await leftoverProblems(platform, { readableBy });
  });

  /**
   * Returns the nodes that get a secret's next value: its current readers, except remote devices that have it only from
   * before they were marked.
   */
  const nextReaders = async (name: string): Promise<readonly string[]> => {
    const kept: string[] = [];
    for (const node of readingMembers(name))
      if (!isRemote(node) || !(await leftoverSecrets(platform, { readableBy }, node)).includes(name))
        kept.push(node.aid);
    return kept;
  };

  return {
    provides: {
      dataKeys: new StoredDataKeys(platform, shares, () => nodeKey(platform.state)),
      sealForSelf: (label, text) =>
        seal(label, text, [{ aid: members.self().aid, key: publicKeyOf(nodeKey(platform.state)) }]),
      writesOf: (secret) => store.qualify({ writes: writesOf(secret) }).writes,
      revocationOf: (name) => store.qualify({ writes: deletionOf(name) }).writes,
      open: (label, sealed) => unseal(label, sealed, nodeKey(platform.state)),
      read,
      share,
      readers,
      readableBy,
      setAt,
    },
    stop: unsubscribe,
    inventory: (outlook) => secretInventory(platform, { readers, readableBy }, outlook),
    problems: () =>
      secrets.local
        .list('')
        .entries.flatMap(({ key }): Problem[] => {
          if (!readers(key).some((aid) => platform.node.credentials.removal(aid) === 'bar')) return [];
          const next = `Change it where it is used, then ${howToReplace(key)}.`;
          return [
            {
              code: 'SECRET_EXPOSED',
              severity: 'warning',
              scope: 'mesh',
              subject: key,
              text: `a banned node can decrypt ${secretTitle(key)}`,
              next,
            },
          ];
        })
        .concat(leftovers),
    api: {
      'secrets.list': async () =>
        (await secrets.list('')).entries.map(({ key, value }) => ({
          name: key,
          setAt: value.setAt,
          nodes: readingMembers(key)
            .map(({ name }) => name)
            .sort(),
          ...(sharedWith(key).length > 0 && {
            sharedWith: sharedWith(key).flatMap((aid) => members.get(aid)?.name ?? []),
          }),
          dependants: dependants(key),
        })),
      'secrets.readers': async ({ name, nodes: named, all }) => {
        const known = (await secrets.list('')).entries.flatMap(({ value }) => value.readers);
        const ids = named.length > 0 ? named.map((reference) => members.find(reference).aid) : await nextReaders(name);
        const nodes = members
          .list()
          .filter((node) => (all ? !isRemote(node) : ids.includes(node.aid)) || members.list().length === 1);
        if (nodes.length === 0)
          throw new Fault(ERROR_CODE.invalidCommandLine, `say which nodes need ${name}`, {
            next: inTerminal('Add --on NODE for each of them, or --all.'),
          });
        return collectReaders(platform, { nodes, areNamed: !all, known });
      },
      'secrets.set': async (secret, { principal }) => {
        const replaced = secret.replaces.filter((other) => other !== secret.name);
        const reason = [`set ${secretTitle(secret.name)}`, ...new Set(replaced.map(revocationText))].join(' and ');
        const { request } = await store.as(principal).requestApproval({ writes: writesOf(secret) }, reason);
        return { request };
      },
      'secrets.revoke': async ({ name }) => {
        const { request } = await store.requestApproval({ writes: deletionOf(name) }, revocationText(name));
        return { request };
      },
    },
    rpc: {
      'secrets.key': (_, { from }) => ({
        key: publicKeyOf(nodeKey(platform.state)),
        trustsCaller: members.find(from).access?.rights.receivesSecrets === true,
      }),
    },
  };
}

/**
 * Returns this node's private key for secrets. A missing key is generated anew, so that the secrets can be set again.
 */
function nodeKey(state: Platform['state']): KeyObject {
  return state.file({ name: 'node.key' }).open((path) => {
    if (!existsSync(path)) {
      ensureDirectory(dirname(path));
      replaceFile(path, Buffer.from(generateKeyPairSync('x25519').privateKey.export({ type: 'pkcs8', format: 'pem' })));
    }
    const pem = readFileSync(path);
    try {
      return createPrivateKey(pem);
    } catch (error) {
      throw new DamageError('it holds no key', { cause: error });
    }
  }).value;
}
