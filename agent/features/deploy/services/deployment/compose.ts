/** Builds a service definition from a Compose source. */
import { isRepeated } from '#agent/lib/compose/warnings.ts';
import { errors } from '../public/compose/errors.ts';
import {
  locate,
  privateText,
  type Reading,
  readSource,
  readStoredSource,
  refusal,
} from '../public/compose/read-source.ts';
import { filesWithPasswords, haveSameValues, withPrivatePasswords } from '../public/compose/private-source.ts';
import { readRestricted } from '../public/compose/restricted-edit.ts';
import { SourceTree } from '../public/compose/source-tree.ts';
import { hasWebPort, type PortsInUse } from '../public/compose/translation/publish.ts';
import { pendingDigest } from '../public/compose/translation/mounts.ts';
import { isWebPort } from '#agent/features/deploy/ingress/public/publication.ts';
import { PRIVATE_VALUES } from '../public/containers.ts';
import type { AppSource } from '../public/source.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import type { ContainerMount, Containers } from '#agent/platform/workloads/container-spec.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { isConfirmedByOwner } from '../cluster/confirmed.ts';
import { withAvailableName, withLoopbackPort, withoutBoundPage } from './published-name.ts';
import { withDockerVolumes } from './docker.ts';
import type { Draft } from './draft.ts';
import { requireExternalVolumes } from './external-volumes.ts';
import { privateFileDigests, subpathOf } from './files.ts';
import { type ExistingVolumes, isLive, planFolders, planReplacedFolders } from './folders.ts';
import { withImageVolumes } from './image-volumes.ts';
import { planImages } from './images.ts';
import { withPlannedFiles } from './imported-files.ts';
import { type FileFacts, predecessorOf, withChosenNodes, withKeptSettings } from './kept-settings.ts';
import { noteKeptVariables } from './kept-values.ts';
import { withLiveMount } from './live-mounts.ts';
import { nodeToName, noteCopiedImages } from './move-in.ts';
import { askAboutLosses, refuseLanAddresses } from './network-checks.ts';
import { hostsFor, nodesFor, readersAmong } from './placement.ts';
import { planPrivateValues } from './private-values.ts';
import { earlierSourceOf } from './earlier-source.ts';
import { refuseStaleFiles } from './replaced-files.ts';
import { planSource, type Translation } from './source.ts';
import { occupiedBy, publicationFor } from '../cluster/endpoints.ts';

async function volumesOf({ acting, name, moveIn }: Draft): Promise<ExistingVolumes> {
  // What an interrupted move has copied may be older than Docker's data, so each preparation plans to copy everything.
  const { volumes = [] } = moveIn?.isPreparation === true ? {} : await acting.api.call('volumes.inventory', {});
  const names = volumes.filter(({ service }) => service === name).map((volume) => volume.name);
  return { names, holder: (await acting.use('volumes')).holderOf(name)?.node };
}

function readForCaller(
  { name, restrictedEdit }: Draft,
  source: AppSource,
  volumes: ExistingVolumes,
  ports?: PortsInUse,
): ReturnType<typeof readSource> {
  if (restrictedEdit === undefined) return readSource(name, source, volumes.names, ports);
  const read = (each: AppSource): Reading => readSource(name, each, volumes.names, ports);
  return { ...readRestricted(restrictedEdit, source, read), tree: new SourceTree(source) };
}

function portsInUse(draft: Draft): PortsInUse {
  const { name, current, parts, moveIn } = draft;
  const own = current === undefined ? [] : publicationFor(name, current).ports.filter(isWebPort);
  const others = parts.records.all().flatMap(({ key, value }) => (key === name ? [] : occupiedBy(key, value.spec)));
  return {
    own: own.map(({ target }) => target),
    others: others.map(({ port }) => port),
    wasDirect: (containers) => moveIn !== undefined || hasWebPort(predecessorOf(draft, containers)?.containers),
  };
}

function translate(draft: Draft, source: AppSource, volumes: ExistingVolumes): Translation {
  const { tree, project, app, findings } = readForCaller(draft, source, volumes, portsInUse(draft));
  if (project === undefined || app === undefined) throw refusal(findings.errors, tree.directory);
  return { source, tree, project, app };
}

/** Translates a source after making private each password in its Compose files and in its mounted files. */
function translatePrivately(draft: Draft, source: AppSource, volumes: ExistingVolumes): Translation {
  const { name, current } = draft;
  const plain = translate(draft, source, volumes);
  const reread = (changed: AppSource, names: readonly string[]): Translation => {
    const { tree, project, app } = readSource(name, changed, volumes.names, portsInUse(draft));
    if (project !== undefined && app !== undefined && haveSameValues(plain.project, project))
      return { source: changed, tree, project, app };
    throw new Fault(errors.invalidComposeFile, `these passwords cannot be made private: ${names.join(', ')}`, {
      next: 'Move them to .env, and write ${NAME} in their place. Keep large ones in a file under `secrets`.',
    });
  };
  const moved = withPrivatePasswords(source, plain.project);
  const withVariables = moved === undefined ? plain : reread(moved.source, moved.names);
  const files = filesWithPasswords(withVariables.tree, withVariables.project, withVariables.app);
  const privateFiles = [...(source.privateFiles ?? []), ...files];
  const result = files.length === 0 ? withVariables : reread({ ...withVariables.source, privateFiles }, files);

  const names = [...(moved?.names ?? []), ...files];
  const becomesProtected = result.app.privateValues.size > 0 && current?.secrets[PRIVATE_VALUES] === undefined;
  if (names.length > 0 && becomesProtected) {
    const text = `These passwords and files are stored encrypted, as if they were in .env: ${names.join(', ')}. This protects ${name}: changing it needs an admin.`;
    draft.effects.push({ kind: 'source', level: 'notice', subject: name, text });
  }
  return result;
}

export async function checkSource(draft: Draft, source: AppSource): Promise<OutputOf<Api['services.check']>> {
  const { tree, findings } = readForCaller(draft, source, await volumesOf(draft));
  const warnings = draft.current === undefined ? findings.warnings : findings.warnings.filter(isRepeated);
  return { errors: locate(findings.errors, tree.directory), warnings: locate(warnings, tree.directory) };
}

async function planAppImages(draft: Draft, app: Translation['app'], pull: boolean): Promise<Containers> {
  const { containers } = app.spec;
  const isPulled = (name: string): boolean => !app.neverPulled.includes(app.replicas.get(name)?.service ?? name);
  // A move from Docker brings its images.
  for (const name of draft.fromDocker === undefined ? app.neverPulled : [])
    await draft.acting.api.call('images.resolve', { image: containers[name]?.image ?? '', storedOnly: true });
  return planImages(draft, containers, pull ? Object.keys(containers).filter(isPulled) : app.alwaysPulled);
}

/** Stores a source with a definition that was made from it earlier, for the app `name`. */
export async function attachSource(
  draft: Draft,
  { fetched: _fetched, ...source }: AppSource,
  spec: ServiceSpec,
  name = draft.name,
): Promise<Translation['app']> {
  const hosts = readersAmong(draft, hostsFor(draft, spec.on, spec.mode === 'global'), spec);
  const { tree, project, app, findings } = readStoredSource(name, source, (await volumesOf({ ...draft, name })).names);
  if (project === undefined || app === undefined) throw refusal(findings.errors, tree.directory);
  await planSource(draft, { source, tree, project, app }, hosts);
  return app;
}

/**
 * Stores the source of the app `from` for its new name, and returns the secret that holds its private values there.
 * Undefined if it has none.
 */
export async function carrySource(
  draft: Draft,
  from: string,
  source: AppSource,
  spec: ServiceSpec,
): Promise<string | undefined> {
  const app = await attachSource(draft, source, spec, from);
  const secret = spec.secrets[PRIVATE_VALUES];
  if (secret === undefined || app.privateValues.size === 0) return undefined;
  const readers = (await draft.acting.use('secrets')).readers(secret);
  const keepers = draft.acting.members.list().filter(({ aid }) => readers.includes(aid));
  return planPrivateValues(draft, privateText(app), keepers);
}

export async function composeSpec(
  draft: Draft,
  { fetched, ...source }: AppSource,
  pull: boolean,
): Promise<ServiceSpec> {
  const { name, current } = draft;
  draft.fetched = fetched;
  if (current !== undefined && current.containers === undefined)
    throw new Fault(errors.invalidComposeFile, `${name} is the name of a service that is not an app`, {
      next: advise`Choose another name. ${inTerminal('In a terminal, use --name.')}`,
    });
  const volumes = await volumesOf(draft);
  const translation = translatePrivately(draft, source, volumes);
  const asked = withUsableMode(draft, translation);
  const { naming } = translation.app;
  refuseLanAddresses(asked.containers);
  await askAboutLosses(draft, source, translation.app.losses);
  const fromFile = withoutBoundPage(
    naming,
    withLoopbackPort(draft, naming, withDockerVolumes(draft, asked, volumes.names, translation.app.volumesFrom)),
  );
  const file = { spec: fromFile, isUnpublished: naming === 'off' };
  const merged = await withKeptSettings(draft, file, () => earlierFileOf(draft, source, volumes));
  noteKeptVariables(draft, fromFile, merged);
  const app = { ...translation.app, spec: merged };
  if ([...translation.tree.folderUses.values()].some(isLive)) draft.folderNode = source.node;
  draft.renamed = app.renamed;
  draft.privateValues = app.privateValues;
  draft.partlyPrivate = app.partlyPrivate;
  const named = withChosenNodes(draft, app.spec, source.on?.length ? source.on : nodeToName(draft, app.spec));
  const on = await nodesFor(draft, { ...app.spec, on: named }, volumes.holder, translation);
  // Private values must survive the loss of one SD card. If the owner has named the nodes, only confirmed nodes get
  // further copies.
  const isStrict = draft.acting.node.policy().rights === 'strict';
  const confirmed = draft.acting.members.list().filter((node) => isConfirmedByOwner(draft.parts.platform, node));
  const isGlobal = app.spec.mode === 'global';
  const candidates = [...hostsFor(draft, named, isGlobal), ...confirmed];
  const keepers = candidates.filter(
    ({ access }) => !isStrict && access?.admission === 'verified' && access.remote !== true,
  );
  const able = hostsFor(draft, on.length === 0 ? on : [...on, ...keepers.map(({ aid }) => aid)], isGlobal);
  const hosts = readersAmong(draft, able, { ...app.spec, on });

  const pinned = await planAppImages(draft, app, pull);
  const { bundles, isSealed } = await planSource(draft, translation, hosts);
  const secrets = { ...app.spec.secrets };
  if (app.privateValues.size > 0) secrets[PRIVATE_VALUES] = await planPrivateValues(draft, privateText(app), hosts);
  planReplacedFolders(draft, translation);
  const ownerFiles = new Map<string, string | undefined>([
    ...(await planFolders(draft, translation, volumes, isSealed)),
    ...privateFileDigests(translation, secrets[PRIVATE_VALUES]),
  ]);

  const digests = new Map(bundles.map((digest, index) => [pendingDigest(index), digest]));
  const complete = (mount: ContainerMount): ContainerMount => {
    if (mount.type === 'files') return { ...mount, source: digests.get(mount.source) ?? mount.source };
    if (mount.type !== 'volume') return mount;
    // An app that moves in is approved while Docker still writes to its files, which then arrive by import.
    if (draft.moveIn !== undefined) return { ...mount, files: undefined };
    const files = mount.files && digests.get(mount.files);
    return { ...mount, subpath: subpathOf(current, mount), files, ownerFiles: ownerFiles.get(mount.source) };
  };
  const containers = Object.entries(pinned).map(([key, each]) => {
    const mounts = each.mounts?.map((mount) => withLiveMount(complete(mount), current?.containers?.[key], app));
    return [key, { ...each, mounts }] as const;
  });
  const spec = withImageVolumes(
    draft,
    { ...app.spec, on, secrets, containers: Object.fromEntries(containers), generation: current?.generation },
    app,
  );
  await requireExternalVolumes(draft, translation);
  await refuseStaleFiles(draft, translation, volumes);
  const withFiles = await withPlannedFiles(draft, translation, spec, volumes);
  if (draft.moveIn === undefined) await noteCopiedImages(draft, withFiles);
  return withAvailableName(draft, app.naming, withFiles, fromFile.publish);
}

/**
 * Returns the definition, without `mode: global` if the app cannot be global. That is so if it already runs on
 * one node, or fills a volume from a folder.
 */
function withUsableMode(draft: Draft, { app }: Translation): Translation['app']['spec'] {
  const { name, current, parts, effects } = draft;
  if (app.spec.mode !== 'global') return app.spec;
  const hasOneSet = parts.volumes.setsOf(name).includes(name);
  const exists = hasOneSet || (current !== undefined && current.mode !== 'global');
  const [seeded] = app.seeds.keys();
  if (!exists && seeded === undefined) return app.spec;
  const reason = exists
    ? `${name} or its volumes exist without it. Choose another name. In a terminal, use --name.`
    : `each node's volume would start empty, but the folder of ${String(seeded)} has files. Mount it with :ro, or add \`volumes: {${String(seeded)}: {empty: true}}\` under x-robonet.`;
  const text = `\`deploy.mode: global\` is not applied: ${reason}`;
  if (current?.mode === 'global') throw new Fault(errors.invalidComposeFile, text);
  effects.push({ kind: 'source', level: 'notice', subject: name, text });
  return { ...app.spec, mode: undefined };
}

/** Reads the definition that the stored Compose files describe. The new source supplies the private files. */
async function earlierFileOf(
  draft: Draft,
  source: AppSource,
  volumes: ExistingVolumes,
): Promise<FileFacts | undefined> {
  const earlier = await earlierSourceOf(draft);
  if (earlier === undefined) return undefined;
  const files = { ...source.files, ...earlier.files };
  const { app } = readSource(draft.name, { ...source, ...earlier, files }, volumes.names, portsInUse(draft));
  return app && { spec: app.spec, isUnpublished: app.naming === 'off' };
}
