/**
 * Renames an app. A step stops it, and one transaction then creates it under the new name, hands it the volumes and the
 * history, and deletes the earlier name. An interrupted renaming so leaves a stopped app with everything that it had.
 */
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import { isReserved, PROTECTED_KEYS } from '#agent/platform/definitions/protected-services.ts';
import type { Transaction, Write } from '#mesh/store/types.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';
import { refused } from '../public/errors.ts';
import { hasImageVolume, hasWritableCopy } from '../public/implied-volumes.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { versionOf } from '../public/versions.ts';
import { awaitedHomeOf, KEYS, putPlacement, UNPLACED } from '../records/records.ts';
import { wholeSource } from '../records/stored-source.ts';
import { carrySource } from './compose.ts';
import { lastSpecOf } from './data-effects.ts';
import type { Draft, StepContext, Succession } from './draft.ts';
import { withNetworksAfterRenaming } from './kept-networks.ts';
import { conflict } from './registry.ts';

/** The most secrets that one transaction can delete. */
const SECRETS_MAX = 20;

/** Returns the definition under the new name. An app that was removed becomes a stopped one. */
export async function renamedSpec(draft: Draft, from: string): Promise<ServiceSpec> {
  const { name, parts, by } = draft;
  const { platform, records } = parts;
  platform.policy.check(by, [{ kind: 'admin', action: `rename ${from}` }]);
  const entry = await records.definitions.get(from);
  const earlier = entry?.value.spec ?? lastSpecOf({ ...draft, name: from });
  if (earlier?.containers === undefined) throw refused(`no app is called ${from}`, advise`Run ${listing('app list')}.`);
  await checkRenaming(draft, from, earlier);

  const withSecret = await planSecret(draft, from, earlier);
  const otherApps = records.all().flatMap(({ key, value }) => (key === from ? [] : { name: key, spec: value.spec }));
  const rename = (version: ServiceSpec): ServiceSpec => ({
    ...withSecret(version),
    containers: version.containers && withNetworksAfterRenaming(from, name, version.containers, otherApps),
  });
  const successionWith = (others: Transaction): Succession => successionOf(draft, from, rename, others);
  draft.succession = successionWith({ writes: [] });
  const { overrides } = records.deploymentsOf(from);
  if (overrides !== undefined) draft.overrides = overrides;
  const hasVolumes = parts.volumes.setsOf(from).length > 0;
  let revision = entry?.revision ?? 0;
  draft.steps.push(async (context) => {
    revision = await stop(draft, from, revision, context);
    const volumes = hasVolumes ? await platform.use('volumes') : undefined;
    draft.succession = successionWith((await volumes?.renamingOf(from, name, context.signal)) ?? { writes: [] });
    if ((records.definitions.local.get(from)?.revision ?? 0) !== revision) throw conflict(from);
  });
  return { ...rename(earlier), replicas: entry === undefined ? 0 : earlier.replicas };
}

async function checkRenaming({ name, current, parts }: Draft, from: string, spec: ServiceSpec): Promise<void> {
  const { platform, records, nodes, volumes, publisher } = parts;
  if (current !== undefined) throw refused(`${name} exists already`, 'Choose another name.');
  if (isReserved(platform, from) && !isReserved(platform, name))
    throw refused(
      `${from} is closed to managers, which its new name would not be`,
      'Open it to them on its web page, rename it, and close it again.',
    );
  const running = records.placementOf(from).replicas.map(({ node }) => node);
  const offline = running.find((node) => !nodes.isOnline(node));
  if (offline !== undefined)
    throw refused(`${nodes.nameOf(offline)} runs ${from}, and is offline`, 'Try again when it is back.');
  const hasFolder = platform.members.list().some(({ aid }) => records.hasFolder(aid, from));
  if ((hasFolder && !hasImageVolume(spec)) || (hasWritableCopy(spec) && spec.replicas <= 1))
    throw refused(
      `${from} keeps data on its node that is in no volume, and would start without it`,
      inTerminal(
        `Run \`robonet app up --name ${from}\` in its folder first, which moves the data of an app with one replica into volumes.`,
      ),
    );
  await publisher.checkDefaultName(name, spec);
  await volumes.connect(spec);
  if (volumes.setsOf(from).length + volumes.setsOf(name).length > 0)
    await (await platform.use('volumes')).checkRenaming(from, name);
}

/** Plans the app's source and private values under the new name. Returns the function that adapts a version to them. */
async function planSecret(draft: Draft, from: string, spec: ServiceSpec): Promise<(spec: ServiceSpec) => ServiceSpec> {
  const { parts, by, acting } = draft;
  const reference = parts.records.sourceOf(from);
  const view = reference && (await wholeSource(parts.platform, from, reference.digest, by));
  const secret = view && (await carrySource(draft, from, view.source, spec));
  if (secret === undefined) return (version) => version;
  const stored = (await acting.api.call('secrets.list', {})).map(({ name }) => name);
  const replaces = stored.filter((each) => appOfSecret(each) === from).slice(0, SECRETS_MAX);
  if (draft.newSecret !== undefined) draft.newSecret = { ...draft.newSecret, replaces };
  return (version) =>
    version.secrets[PRIVATE_VALUES] === spec.secrets[PRIVATE_VALUES]
      ? { ...version, secrets: { ...version.secrets, [PRIVATE_VALUES]: secret } }
      : version;
}

/** Stops the app, and returns the revision of its definition afterwards. */
async function stop({ parts, acting }: Draft, name: string, revision: number, step: StepContext): Promise<number> {
  const { records } = parts;
  const entry = await records.definitions.get(name);
  if ((entry?.revision ?? 0) !== revision) throw conflict(name);
  if (entry === undefined) return 0;
  const nodes = records.placementOf(name).replicas.map(({ node }) => node);
  if (entry.value.spec.replicas > 0) {
    step.report(`stopping ${name}`);
    await acting.api.call('services.apply', { name, spec: { ...entry.value.spec, replicas: 0 }, ifRevision: revision });
  }
  const stopped = (await records.definitions.get(name))?.revision ?? 0;
  const options = { signal: step.signal, timeoutMs: 0 };
  const { unconfirmed } = await acting.api.call('services.await-stop', { name, nodes }, options);
  if (unconfirmed.length > 0)
    throw refused(`${name} may still run on ${unconfirmed.join(', ')}`, 'Try again when it has stopped.');
  return stopped;
}

function successionOf(
  { name, parts: { records, permissions } }: Draft,
  from: string,
  rename: (spec: ServiceSpec) => ServiceSpec,
  others: Transaction,
): Succession {
  const entry = records.definitions.local.get(from);
  const previous = entry?.value.previous ?? null;
  const placement = records.placementOf(from);
  const { lastNodes = [], stoppedOn, proven, failed } = placement;
  const history = records.historyOf(from);
  const specs = history.flatMap(({ spec }) => spec ?? []);
  const versions = new Map(specs.map((spec) => [versionOf(spec), versionOf(rename(spec))]));
  const carried = (outcomes: readonly string[]): string[] => outcomes.flatMap((each) => versions.get(each) ?? []);
  // No earlier version is approved under the new name, so none can take the place of one that fails.
  const isHealthy = entry !== undefined && proven[0] === versionOf(entry.value.spec);
  const outcomes = isHealthy ? { proven: carried(proven), failed: carried(failed) } : {};
  const away = entry === undefined ? records.deploymentsOf(from).formerHome : awaitedHomeOf(placement);
  const home = away && { ...away, crashedVersion: versions.get(away.crashedVersion ?? '') };
  const kept = { ...outcomes, lastNodes, ...(stoppedOn && { stoppedOn }), ...(home && { home }) };
  const earlierKeys = [KEYS.definitions, KEYS.placements, KEYS.histories, KEYS.deployments, KEYS.sealings];
  const writes: Write<unknown>[] = [
    ...earlierKeys.map((prefix): Write<unknown> => ({ kind: 'delete', key: prefix + from })),
    ...permissions.withdraw(from, null),
    // The app starts where it ran, so that it keeps its address, and returns to its home if it is away.
    putPlacement(name, { ...UNPLACED, ...kept }, records.keyOf(name)),
  ];
  if (permissions.isProtected(from)) writes.push({ kind: 'put', key: PROTECTED_KEYS + name, value: true });
  return {
    from,
    history: history.map((change) => ({ ...change, spec: change.spec && rename(change.spec) })),
    previous: previous && rename(previous),
    own: { checks: [{ kind: 'revision', key: KEYS.definitions + from, equals: entry?.revision ?? 0 }], writes },
    others,
  };
}
