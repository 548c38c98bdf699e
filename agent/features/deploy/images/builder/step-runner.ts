/**
 * Runs a build's steps one at a time, unless the cache has their result. A step's key is a hash of the layers below it
 * and of everything that is passed on to write its layer, except times, secrets and proxy addresses.
 */
import { posix } from 'node:path';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { singleQuoted } from '#core/terminal/quoting.ts';
import { rethrowAt } from '../dockerfile/refusal.ts';
import {
  type Action,
  type Copy,
  type Destination,
  type Document,
  type Files,
  lastCommandsOf,
  type Mount,
  type Run,
  type Step,
} from '../dockerfile/steps.ts';
import { hasWildcards } from '../public/path-patterns.ts';
import { type BuildahStep, mountOption, runStep, type Transfer, transferStep } from './buildah-lines.ts';
import type { Source } from './context-tree.ts';
import { homeOf, idsOf, type ImageView } from './image-view.ts';
import {
  type Item,
  mountPointRemovalOf,
  mountRepairOf,
  type Placement,
  placedItems,
  queryFor,
} from './layer-entries.ts';
import { keyOf, keyOfLayers, type Layers, type StepCache } from './step-cache.ts';
import type { StepInputs } from './step-inputs.ts';

/** Where layers are made and kept. The methods that add layers return all layers of the result. */
export interface LayerStorage {
  /** False if one of the layers is lost. */
  has(layers: Layers): boolean;
  /** Returns the ID under which Buildah finds these layers. */
  imageOf(layers: Layers): Promise<string>;
  inspect(layers: Layers, paths: readonly string[]): Promise<ImageView>;
  write(parent: Layers, items: readonly Item[]): Promise<Layers>;
  /** `context` holds the files that the step may name, and `images` the IDs that it names. */
  build(parent: Layers, step: BuildahStep, context: readonly Item[], images: readonly string[]): Promise<Layers>;
}

export interface RunnerOptions {
  readonly storage: LayerStorage;
  readonly cache: StepCache;
  readonly inputs: StepInputs;
  readonly layersOfImage: (name: string) => Layers;
  readonly secrets: ReadonlyMap<string, Buffer>;
  readonly args: Readonly<Record<string, string>>;
  readonly noCache: boolean;
  /** Part of the key of every step and cache mount. */
  readonly cacheScope: string;
  readonly now: () => number;
  /** Called before a step that is not in the cache. */
  readonly onStart: (step: Step) => Promise<void>;
  /** Called after a command's result has been added to the cache. */
  readonly onCommandEnd: () => void;
}

export interface StepResult {
  readonly layers: Layers;
  /** When the step last did its work, in milliseconds since the epoch. */
  readonly createdAt: number;
}

/** How Buildah reports that a source does not exist. */
const NO_SOURCE = /no such file or directory$/;
/** The files that Buildah mounts for every command. */
const RUNTIME_MOUNTS = ['/etc/hostname', '/etc/hosts', '/etc/resolv.conf', '/run/.containerenv'];
const PROXY_ARGUMENT = /^(?:http|https|ftp|no|all)_proxy$/i;

const identityOf = (items: readonly Item[]): string =>
  keyOf(items.map(({ path, type, mode, detail }) => [path, type, mode, detail]));

export class StepRunner {
  readonly #options: RunnerOptions;
  readonly #storage: LayerStorage;
  readonly #results = new Map<Step, StepResult>();
  /** The cache mounts that this build has emptied. */
  readonly #renewed = new Set<string>();
  #current: { readonly step: Step; createdAt: number; hasStarted: boolean } | undefined;

  constructor(options: RunnerOptions) {
    this.#options = options;
    this.#storage = options.storage;
  }

  /** The steps must be in the order of `stepsFor`. */
  async run(steps: readonly Step[]): Promise<ReadonlyMap<Step, StepResult>> {
    const lastCommands = lastCommandsOf(steps);
    for (const step of steps) {
      const current = { step, createdAt: 0, hasStarted: false };
      this.#current = current;
      const layers = await this.#apply(this.#layersOf(step.parent), step.action)
        .then((applied) => (lastCommands.has(step) ? this.#removeMountPoints(applied) : applied))
        .catch((error: unknown) => rethrowAt(step.place, error));
      this.#results.set(step, { layers, createdAt: current.createdAt });
    }
    return this.#results;
  }

  #layersOf(files: Files): Layers {
    if (files.kind === 'image') return this.#options.layersOfImage(files.name);
    return files.kind === 'step' ? (this.#results.get(files)?.layers ?? []) : [];
  }

  async #apply(parent: Layers, action: Action): Promise<Layers> {
    if (action.kind === 'run') return this.#runCommand(parent, action);
    if (action.kind === 'write') {
      const items = action.documents.map((document) => this.#itemOf(document, document.name, 0o644));
      return this.#place(parent, action, items, items.length > 0);
    }
    if (action.kind === 'download') {
      const { url, checksum } = action;
      const download = (): Promise<Layers> =>
        this.#transfer(parent, action, { keyword: 'ADD', options: { checksum }, sources: [url] });
      // Only the download shows whether a file without a checksum has changed.
      return checksum === '' ? this.#refresh(parent, action, download) : this.#cached(parent, action, download);
    }
    if (action.from.kind === 'context') return this.#copyFromContext(parent, action);
    const source = this.#layersOf(action.from);
    return this.#cached(parent, { ...action, from: keyOfLayers(source) }, () =>
      this.#copyFromImage(parent, source, action),
    );
  }

  async #copyFromImage(parent: Layers, source: Layers, copy: Copy): Promise<Layers> {
    const from = await this.#storage.imageOf(source);
    const paths = copy.sources.map((path) => posix.resolve('/', path));
    if (!paths.some(hasWildcards) && copy.excludes.length === 0)
      return this.#transfer(parent, copy, { keyword: 'COPY', options: { from }, sources: paths });
    let layers = parent;
    for (const path of paths) {
      // Buildah's patterns start at the image's root, and Docker's at the source.
      const [root = path] = copy.excludes.length === 0 ? [] : (await this.#storage.inspect(source, [path])).resolved;
      const excludes = copy.excludes.map((pattern) => posix.join(root, pattern).slice(1));
      try {
        layers = await this.#transfer(layers, copy, { keyword: 'COPY', options: { from }, excludes, sources: [path] });
      } catch (error) {
        // In Docker, a wildcard may match nothing.
        if (!hasWildcards(path) || !NO_SOURCE.test(messageOf(error))) throw error;
      }
    }
    return layers;
  }

  #keyOfStep(parent: Layers, inputs: unknown): string {
    return keyOf(this.#options.cacheScope, keyOfLayers(parent), inputs);
  }

  async #cached(parent: Layers, inputs: unknown, work: () => Promise<Layers>): Promise<Layers> {
    const known = this.#options.cache.steps[this.#keyOfStep(parent, inputs)];
    const layers = [...parent, ...(known?.added ?? [])];
    if (known === undefined || !this.#storage.has(layers)) return this.#refresh(parent, inputs, work);
    this.#noteTime(known.createdAt);
    return layers;
  }

  /** Does a step's work, and replaces what the cache has for it. */
  async #refresh(parent: Layers, inputs: unknown, work: () => Promise<Layers>): Promise<Layers> {
    const { cache, now, onStart } = this.#options;
    if (this.#current?.hasStarted === false) {
      this.#current.hasStarted = true;
      await onStart(this.#current.step);
    }
    const layers = await work();
    const key = this.#keyOfStep(parent, inputs);
    const added = layers.slice(parent.length);
    const known = cache.steps[key];
    const isSame = known !== undefined && keyOfLayers(known.added) === keyOfLayers(added);
    const createdAt = isSame ? known.createdAt : now();
    cache.steps[key] = { added, createdAt };
    this.#noteTime(createdAt);
    return layers;
  }

  #noteTime(time: number): void {
    if (this.#current !== undefined) this.#current.createdAt = Math.max(this.#current.createdAt, time);
  }

  #nowSeconds(): number {
    return Math.floor(this.#options.now() / 1_000);
  }

  #itemOf({ text }: Document, path: string, mode: number): Item {
    const read = (): Promise<Buffer> => Promise.resolve(Buffer.from(text));
    return { path, type: 'file', mode, modifiedSeconds: this.#nowSeconds(), detail: keyOf(text), read };
  }

  async #copyFromContext(parent: Layers, copy: Copy): Promise<Layers> {
    const { inputs } = this.#options;
    let layers = parent;
    let plain: Source[] = [];
    const placePlain = async (): Promise<void> => {
      const mayRename = plain.every(({ isFolder }) => !isFolder);
      if (plain.length > 0) layers = await this.#place(layers, copy, inputs.itemsOf(plain), mayRename);
      plain = [];
    };
    for (const source of inputs.sourcesOf(copy)) {
      if (copy.unpacks && (await inputs.mayBeArchive(source))) {
        await placePlain();
        layers = await this.#unpack(layers, copy, inputs.itemsOf([source]));
      } else plain.push(source);
    }
    await placePlain();
    return layers;
  }

  #place(
    parent: Layers,
    { target, owner, mode }: Destination,
    items: readonly Item[],
    mayRename: boolean,
  ): Promise<Layers> {
    const placement: Placement = { target, owner, mode, mayRename, items };
    return this.#cached(parent, { ...placement, items: identityOf(items) }, async () => {
      const view = await this.#storage.inspect(parent, queryFor(placement));
      return this.#storage.write(parent, placedItems(placement, view, this.#nowSeconds()));
    });
  }

  #unpack(parent: Layers, { target, owner, mode }: Destination, archive: readonly Item[]): Promise<Layers> {
    const destination = { target, owner, mode };
    const context = archive.map((item) => ({ ...item, path: `archive/${item.path}` }));
    return this.#cached(parent, { ...destination, archive: identityOf(archive) }, () =>
      this.#transfer(parent, destination, { keyword: 'ADD', options: {}, sources: ['archive/*'] }, context),
    );
  }

  /** Lets Buildah copy files. It gets the target and the owner as BuildKit resolves them. */
  async #transfer(
    parent: Layers,
    { target, owner, mode }: Destination,
    given: Omit<Transfer, 'target'>,
    context: readonly Item[] = [],
  ): Promise<Layers> {
    const view = await this.#storage.inspect(parent, [target]);
    const [resolved = target] = view.resolved;
    const { uid, gid } = idsOf(owner, view);
    const isFolder = target.endsWith('/') || view.files.get(resolved)?.isFolder === true;
    const permissions = { chown: owner && `${uid}:${gid}`, chmod: mode?.toString(8) };
    const transfer = {
      ...given,
      options: { ...given.options, ...permissions },
      target: posix.join(resolved, isFolder ? '/' : ''),
    };
    const { from } = given.options;
    const step = transferStep(transfer, keyOf(permissions, given.sources, given.excludes));
    return this.#storage.build(parent, step, context, from === undefined ? [] : [from]);
  }

  async #runCommand(parent: Layers, run: Run): Promise<Layers> {
    const { inputs, noCache, onCommandEnd } = this.#options;
    const mounts = run.mounts.map((mount) => {
      if (mount.kind !== 'bind') return mount;
      const isOfContext = mount.from.kind === 'context';
      const from = isOfContext
        ? identityOf(inputs.itemsOf(inputs.sourcesOf(mount)))
        : keyOfLayers(this.#layersOf(mount.from));
      return { ...mount, from };
    });
    const key = { ...run, variables: canonicalJson(run.variables), mounts };
    const work = (): Promise<Layers> => this.#execute(parent, run);
    const layers = await (noCache ? this.#refresh(parent, key, work) : this.#cached(parent, key, work));
    if (this.#current?.hasStarted === true) onCommandEnd();
    return layers;
  }

  async #execute(parent: Layers, run: Run): Promise<Layers> {
    const proxies = Object.entries(this.#options.args)
      .filter(([name]) => PROXY_ARGUMENT.test(name))
      .flatMap(([name, value]) => [name.toLowerCase(), name.toUpperCase()].map((each) => [each, value] as const));
    // Podman 4.3 sets no home for a user ID that comes with a group.
    const [uid] = /^\d+(?=:)/.exec(run.user) ?? [];
    const home = uid !== undefined && { HOME: homeOf(uid, await this.#storage.inspect(parent, ['/'])) };
    const prepared: PreparedMount[] = [];
    for (const [index, mount] of run.mounts.entries()) prepared.push(await this.#prepare(parent, mount, String(index)));
    const step = runStep(
      { ...run, variables: { ...Object.fromEntries(proxies), ...home, ...run.variables } },
      prepared.map(({ fields }) => mountOption(fields)),
    );
    const context = prepared.flatMap(({ items = [] }) => items);
    const images = prepared.flatMap(({ image }) => image ?? []);
    const layers = await this.#storage.build(parent, step, context, images);
    // /dev is a file system of its own while the command runs.
    const targets = run.mounts.map(({ target }) => target).filter((target) => !target.startsWith('/dev/'));
    return targets.length === 0 ? layers : this.#repairTargets(parent, layers, targets);
  }

  /** A mount without a type is a bind mount. With the type, Podman 5 would hash its files for nothing. */
  async #prepare(parent: Layers, mount: Mount, name: string): Promise<PreparedMount> {
    const { inputs, secrets, cache, noCache, cacheScope } = this.#options;
    const { target, isWritable } = mount;
    const common = { target, rw: isWritable, ro: !isWritable };
    const ofItems = (source: string, items: readonly Item[]): PreparedMount => ({
      fields: { source, ...common },
      items,
    });
    const folder = { path: name, type: 'directory', modifiedSeconds: this.#nowSeconds() } as const;
    if (mount.kind === 'empty') {
      // In Docker, a tmpfs has the mode of the folder that it covers.
      const { resolved, files } = await this.#storage.inspect(parent, [target]);
      return ofItems(name, [{ ...folder, mode: files.get(resolved[0] ?? target)?.mode ?? 0o1777 }]);
    }
    if (mount.kind === 'script') {
      const script = this.#itemOf(mount.document, `${name}/${mount.document.name}`, 0o755);
      return ofItems(name, [{ ...folder, mode: 0o755 }, script]);
    }
    if (mount.kind === 'bind' && mount.from.kind === 'context') {
      const items = inputs.itemsOf(inputs.sourcesOf(mount));
      return ofItems(
        name,
        items.map((item) => ({ ...item, path: posix.join(name, item.path) })),
      );
    }
    if (mount.kind === 'bind') {
      const image = await this.#storage.imageOf(this.#layersOf(mount.from));
      return { fields: { from: image, source: mount.source, ...common }, image };
    }
    const { id, uid, gid, mode } = mount;
    if (mount.kind === 'secret') {
      const path = `secrets/${name}`;
      const value = secrets.get(id) ?? Buffer.alloc(0);
      const content =
        mount.variable === '' ? value : Buffer.from(`export ${mount.variable}=${singleQuoted(value.toString())}\n`);
      const read = (): Promise<Buffer> => Promise.resolve(content);
      return ofItems(path, [{ ...folder, type: 'file', path, uid, gid, mode, read }]);
    }
    const key = keyOf(cacheScope, id, uid, gid, mode);
    if (noCache && !this.#renewed.has(key)) cache.renewals[key] = (cache.renewals[key] ?? 0) + 1;
    this.#renewed.add(key);
    const permissions = { uid: String(uid), gid: String(gid), mode: mode.toString(8) };
    return {
      fields: { type: 'cache', id: `${key}-${cache.renewals[key] ?? 0}`, ...permissions, target, ro: !isWritable },
    };
  }

  #removeMountPoints(layers: Layers): Promise<Layers> {
    return this.#cached(layers, RUNTIME_MOUNTS, async () =>
      this.#storage.write(layers, mountPointRemovalOf(await this.#storage.inspect(layers, RUNTIME_MOUNTS))),
    );
  }

  async #repairTargets(parent: Layers, result: Layers, targets: readonly string[]): Promise<Layers> {
    const before = await this.#storage.inspect(parent, targets);
    const { items, deleted } = mountRepairOf(before, await this.#storage.inspect(result, targets));
    let layers = await this.#storage.write(result, items);
    for (const target of deleted) {
      const isEmptyFolder = before.files.get(target)?.isFolder === true && before.files.get(target)?.entries === 0;
      if (isEmptyFolder) continue;
      const options = { from: await this.#storage.imageOf(parent) };
      const sources = [target.replaceAll(/[*?[\\]/g, '\\$&')];
      layers = await this.#transfer(
        layers,
        { target, owner: '', mode: undefined },
        { keyword: 'COPY', options, sources },
      );
    }
    return layers;
  }
}

interface PreparedMount {
  readonly fields: Readonly<Record<string, string | boolean>>;
  /** The files that Buildah's context must have for it. */
  readonly items?: readonly Item[];
  readonly image?: string;
}
