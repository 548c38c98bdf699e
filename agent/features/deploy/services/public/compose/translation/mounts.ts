/** Decides what each mount becomes: a volume, files that travel with the app, a host path, a tmpfs or a text. */
import { basename, dirname, join, relative } from 'node:path/posix';
import { volumeNameOf } from '../../volume-names.ts';
import type { ContainerMount } from '#agent/platform/workloads/container-spec.ts';
import { FILE_VOLUME_PREFIX } from '#agent/features/deploy/volumes/public/support.ts';
import type { Position } from '#core/node/user-files/problem.ts';
import { child, entriesOf, type Field, FieldError, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { bytesOf, cleanPath } from '#agent/lib/compose/short-forms.ts';
import { type FolderKind, readBytes, readText } from '#agent/lib/compose/sources.ts';
import { exactText } from '#core/node/text-encoding.ts';
import type { Draft } from './draft.ts';
import { numberOf, type Settings } from './settings.ts';
import { shareOf } from './shares.ts';
import { balenaMountsOf } from './balena.ts';

/** A file or folder on this computer that the mesh needs. */
export interface LocalPath {
  readonly path: string;
  readonly at: Position;
}

/** A folder that is mounted by a relative path, and lies in no other such folder. */
export interface MountedFolder {
  /** The name of the volume that the folder has, or would get. */
  readonly volume: string;
  /** True if `x-robonet` has settings for that volume. */
  readonly hasSettings: boolean;
  /** True if those settings keep the folder's files out of the volume. */
  readonly startsEmpty: boolean;
  readonly isWritten: boolean;
  /** True if another mount lies inside the folder. */
  readonly hasInnerMounts: boolean;
}

/** A container whose volumes another container takes with `volumes_from`. */
export interface VolumeSource {
  readonly container: string;
  readonly isReadOnly: boolean;
}

type FileContent = Pick<Extract<ContainerMount, { type: 'text' }>, 'content' | 'encoding'>;

/** Returns the placeholder digest that stands for the upload with this index until its real digest is known. */
export const pendingDigest = (index: number): string => `sha256:${String(index).padStart(64, '0')}`;

/** The usual names of folders through which people hand files to an app, or get files from it. */
const EXCHANGE_FOLDER = /^(?:consume|inbox|incoming|ingest|imports?|exports?|scans?|watch|downloads?)$/i;

/** The options of a tmpfs, besides its size, that roboNet applies or that change nothing for a program. */
const TMPFS_OPTION = /^(?:|defaults|rw|mode|uid|gid|nosuid|nodev|(?:no)?exec|(?:no|nodir|rel)atime|nr_inodes)$/;

/** Returns the folders that contain `path`, innermost first. */
function ancestorsOf(path: string): string[] {
  const folders: string[] = [];
  for (let folder = path; folder !== dirname(folder); folder = dirname(folder)) folders.push(dirname(folder));
  return folders;
}

export class Mounts {
  /** The local files and folders that are mounted as they are, and copied again at every deployment. */
  readonly uploads: LocalPath[] = [];
  /** The folder that fills each volume when the volume is created, by volume name. */
  readonly seeds = new Map<string, LocalPath>();
  /** The project folder that each volume replaces, by volume name. The folder may be empty or missing. */
  readonly folders = new Map<string, string>();
  /** By path, whatever each has become. */
  readonly mountedFolders = new Map<string, MountedFolder>();
  /** The writable file that fills each volume, by volume name. */
  readonly files = new Map<string, string>();
  readonly volumes = new Set<string>();
  /** The name in Docker of each volume that must exist already, by volume name. */
  readonly externalVolumes = new Map<string, string>();
  /** The entries of `renamed` that apply. */
  readonly renamed = new Map<string, string>();
  /** The entries of each container's `volumes_from`, by container. */
  readonly volumesFrom = new Map<string, readonly VolumeSource[]>();
  readonly #draft: Draft;
  readonly #settings: Settings;
  /** The mounted paths, given relative to the Compose file, that some container may write. */
  readonly #written = new Set<string>();
  /** Caches the `#rootOf` of each written folder. */
  #writtenRoots: ReadonlySet<string> | undefined;
  /** All mounted paths that are given relative to the Compose file. */
  readonly #mounted = new Set<string>();
  /** Caches, for each folder, the mounted paths that lie inside it. */
  #mountedIn: ReadonlyMap<string, readonly { readonly path: string }[]> | undefined;
  /** The volumes that the app already has. */
  readonly #existing: readonly string[];
  /** Caches each service's mounts. Without the cache, each level of `volumes_from` would multiply the work. */
  readonly #resolved = new Map<string, (readonly [Field, ContainerMount])[]>();

  constructor(draft: Draft, settings: Settings, existing: readonly string[]) {
    this.#existing = existing;
    this.#draft = draft;
    this.#settings = settings;
    for (const mount of entriesOf(child(draft.project.model, 'services')).flatMap(([, service]) =>
      itemsOf(child(service, 'volumes')),
    )) {
      const source = child(mount, 'source');
      if (source?.isRelative !== true) continue;
      this.#mounted.add(cleanPath(textOf(source)));
      if (child(mount, 'read_only')?.value !== true) this.#written.add(cleanPath(textOf(source)));
    }
  }

  /** Returns all mounts of a service, each with the Compose item that it comes from. */
  of(name: string, service: Field): (readonly [Field, ContainerMount])[] {
    const draft = this.#draft;
    const each = (
      items: readonly Field[],
      convert: (item: Field) => ContainerMount,
    ): (readonly [Field, ContainerMount])[] =>
      items.flatMap((item) => draft.findings.attempt(() => [[item, convert(item)] as const]) ?? []);
    const mounts = [
      ...balenaMountsOf(draft, service),
      ...this.#volumesOf(name, service),
      ...each(itemsOf(draft.take(service, 'tmpfs')), (item) => this.#tmpfs(item, ...splitOnce(textOf(item)))),
      ...each(itemsOf(child(service, 'configs')), (item) => this.#fileObject('configs', item)),
      ...each(itemsOf(child(service, 'secrets')), (item) => this.#fileObject('secrets', item)),
    ];
    const chosen = lastByTarget(mounts);
    const inner = chosen.flatMap(([item, mount]) =>
      this.#privateFilesIn(mount, item).map((file) => [item, file] as const),
    );
    const isFree = ([, file]: readonly [Field, ContainerMount]): boolean =>
      !chosen.some(([, mount]) => mount.target === file.target);
    return [...chosen, ...inner.filter(isFree)];
  }

  /** Returns a mount for each private file in a read-only folder. */
  #privateFilesIn(mount: ContainerMount, item: Field): readonly ContainerMount[] {
    if (mount.type !== 'files') return [];
    const { host } = this.#draft;
    const folder = this.uploads.find((_, index) => pendingDigest(index) === mount.source)?.path;
    if (folder === undefined) return [];
    return [...(host.privateFiles ?? [])]
      .filter((file) => file.startsWith(`${folder}/`) && host.privateFileAt?.(file) !== undefined)
      .map((file) => this.#copy(file, item, { target: join(mount.target, relative(folder, file)), readOnly: true }));
  }

  #volumesOf(name: string, service: Field | undefined): (readonly [Field, ContainerMount])[] {
    const draft = this.#draft;
    const known = this.#resolved.get(name);
    if (known !== undefined) return known;
    const inherited = itemsOf(draft.take(service, 'volumes_from')).flatMap((item) => {
      const [other, mode] = splitOnce(textOf(item));
      if (other === 'container')
        draft.findings.error(item.at, 'volumes_from can name only a service of this app; mount a named volume in both');
      this.volumesFrom.set(name, [
        ...(this.volumesFrom.get(name) ?? []),
        { container: other, isReadOnly: mode === 'ro' },
      ]);
      const source = child(draft.project.model, 'services', other);
      return [...this.#volumesOf(other, source), ...this.#boundFileObjects(source)].map(
        ([, mount]) =>
          [
            item,
            mode === 'ro' && mount.type !== 'tmpfs' && mount.type !== 'text' ? { ...mount, readOnly: true } : mount,
          ] as const,
      );
    });
    const mounts = lastByTarget([
      ...inherited,
      ...itemsOf(child(service, 'volumes')).flatMap((item) => this.#innerVolumes(item)),
      ...itemsOf(child(service, 'volumes')).flatMap(
        (item) => draft.findings.attempt(() => [[item, this.#mount(name, item)] as const]) ?? [],
      ),
    ]);
    this.#resolved.set(name, mounts);
    return mounts;
  }

  /**
   * Returns the configs and secrets that come from files. Docker mounts these, so `volumes_from` passes them on. It
   * copies the others into the container.
   */
  #boundFileObjects(service: Field | undefined): (readonly [Field, ContainerMount])[] {
    const { project, findings } = this.#draft;
    return (['configs', 'secrets'] as const).flatMap((kind) =>
      itemsOf(child(service, kind))
        .filter((item) => child(project.model, kind, textOf(child(item, 'source')), 'file') !== undefined)
        .flatMap((item) => findings.attempt(() => [[item, this.#fileObject(kind, item)] as const]) ?? []),
    );
  }

  /** Returns a mount for each folder that lies inside a mounted one but has a volume of its own. */
  #innerVolumes(item: Field): (readonly [Field, ContainerMount])[] {
    const source = child(item, 'source');
    if (source?.isRelative !== true) return [];
    const outer = cleanPath(textOf(source));
    const readOnly = child(item, 'read_only')?.value === true || undefined;
    this.#mountedIn ??= Map.groupBy(
      [...this.#mounted].flatMap((path) => ancestorsOf(path).map((folder) => ({ folder, path }))),
      ({ folder }) => folder,
    );
    return (this.#mountedIn.get(outer) ?? [])
      .filter(({ path }) => this.#kindOf(path) !== 'host' && this.#isWritten(path))
      .map(({ path }) => {
        const target = join(textOf(child(item, 'target')), relative(outer, path));
        const volume = this.#folderVolume(path);
        this.volumes.add(volume);
        return [item, { type: 'volume', source: volume, target, readOnly, noCopy: true }] as const;
      });
  }

  #mount(service: string, item: Field): ContainerMount {
    const draft = this.#draft;
    const type = textOf(draft.take(item, 'type'));
    const source = draft.take(item, 'source');
    const target = textOf(draft.take(item, 'target'));
    const access = { target, readOnly: draft.take(item, 'read_only') && true };
    // Neither option has an effect on Debian, with Docker or without.
    for (const keys of [['consistency'], ['bind', 'selinux']]) draft.take(item, ...keys);
    if (type === 'tmpfs')
      return {
        type,
        target,
        sizeBytes: numberOf(draft.take(item, 'tmpfs', 'size')),
        mode: numberOf(draft.take(item, 'tmpfs', 'mode')),
        noExec: true,
      };
    if (type === 'bind' && source !== undefined) return this.#bind(item, source, access);
    if (type !== 'volume')
      throw new FieldError(item.at, `a mount of type ${type} is not supported; use volume, bind or tmpfs`);
    const noCopy = draft.take(item, 'volume', 'nocopy') && true;
    const subpath = cleanPath(textOf(draft.take(item, 'volume', 'subpath'))).replace(/^\.$/, '') || undefined;
    if (source === undefined) return { type, source: this.#volumeName(service + target, 'anon.'), ...access, noCopy };

    const key = textOf(source);
    const volume = child(draft.project.model, 'volumes', key);
    const [driver, options, external] = ['driver', 'driver_opts', 'external'].map((each) => draft.take(volume, each));
    const kind = textOf(child(options, 'type'));
    const flags = textOf(child(options, 'o'));
    const device = child(options, 'device');
    if (device !== undefined && /\br?bind\b/.test(flags))
      return this.#bind(item, { ...device, value: join(textOf(device), subpath ?? '') }, access);
    if (kind === 'tmpfs') return this.#tmpfs(options ?? item, target, flags);
    const share = shareOf(draft, key, options, subpath);
    if (share !== undefined) return { ...share, ...access, noCopy };
    const foreign = options ?? (driver?.value === 'local' ? undefined : driver);
    if (foreign !== undefined)
      throw new FieldError(
        foreign.at,
        'a volume can be a folder, a tmpfs, or an NFS or CIFS share; mount other storage on a node, and use its path',
      );
    if (external !== undefined) this.externalVolumes.set(this.#volumeName(key), textOf(child(volume, 'name')) || key);
    return { type, source: this.#volumeName(key), subpath, ...access, noCopy };
  }

  #bind(
    item: Field,
    source: Field,
    access: { readonly target: string; readonly readOnly: boolean | undefined },
  ): ContainerMount {
    const draft = this.#draft;
    const { host, findings, project } = draft;
    const path = cleanPath(textOf(source));
    if (source.isRelative !== true || this.#kindOf(this.#rootOf(path)) === 'host') {
      if (basename(path) === 'docker.sock')
        findings.warn(
          'dockerSocket',
          item.at,
          "roboNet runs no Docker daemon, so this container cannot see or control the mesh's apps; remove the mount unless the node also runs Docker",
        );
      const propagation = draft.take(item, 'bind', 'propagation')?.value as 'shared' | undefined;
      // The parser keeps this key only if it is false.
      const mustExist = draft.take(item, 'bind', 'create_host_path') && true;
      return { type: 'host', source: path, ...access, propagation, ...(mustExist && { mustExist }) };
    }
    const kind = host.kindOf(path);
    const shown = relative(project.directory, path) || '.';
    const root = this.#rootOf(path);
    const isLive = this.#kindOf(root) === 'live' || this.#kindOf(root) === 'shown';
    const isMissing = kind === 'missing' && this.#kindOf(root) !== 'shown';
    if (draft.take(item, 'bind', 'create_host_path') !== undefined && isMissing)
      throw new FieldError(item.at, `${shown} does not exist; create it`);
    // A new clone of the project may lack a file that holds the app's data.
    const isKeptFile = kind === 'missing' && this.#existing.includes(this.#fileVolume(path));
    if (kind === 'file' || isKeptFile) return this.#file(path, item, access);
    this.#noteFolder(root);
    if (kind === 'folder' && !this.#isWritten(root) && this.#kindOf(root) === undefined)
      return { type: 'files', source: this.#upload(path, item), ...access };
    const volume = this.#useFolder(root, item);
    // A volume that exists may be live on a node, wherever this copy of the project is.
    const becomesCopy = !isLive && !this.#existing.includes(volume);
    if (EXCHANGE_FOLDER.test(basename(path)) && becomesCopy && !this.#settings.volumes.has(volume))
      findings.warn(
        'exchangeFolder',
        item.at,
        `${shown} becomes a volume, so the app does not see files that you put into the folder, nor write to it, unless you run \`robonet app up\` on a node`,
      );
    if (isMissing && (!this.#written.has(path) || /[^/.]\.(?:conf|cfg|ini|json|toml|xml|ya?ml|sh|sql)$/.test(path)))
      findings.warn(
        'missingPath',
        item.at,
        `${shown} does not exist, so the container gets an empty folder, as in Docker; create it first`,
      );
    // An empty volume gets the image's files and their owner, so that the image's user can write to it. A live folder
    // keeps its own owner, as in Docker.
    const subpath = relative(root, path) || undefined;
    return { type: 'volume', source: volume, subpath, ...access, ...(isLive && { noCopy: true }) };
  }

  #kindOf(root: string): FolderKind | undefined {
    return this.#draft.host.folderUses?.get(root)?.kind;
  }

  #noteFolder(root: string): void {
    const volume = this.#folderVolume(root);
    const settings = this.#settings.volumes.get(volume);
    this.mountedFolders.set(root, {
      volume,
      hasSettings: settings !== undefined,
      startsEmpty: settings?.isEmpty === true,
      isWritten: this.#isWritten(root),
      hasInnerMounts: this.#mountedIn?.has(root) === true,
    });
  }

  /** Returns the name of the volume that replaces a writable folder. */
  #useFolder(root: string, item: Field): string {
    const volume = this.#folderVolume(root);
    this.volumes.add(volume);
    this.folders.set(volume, root);
    if (this.#draft.host.kindOf(root) !== 'folder' || this.#settings.volumes.get(volume)?.isEmpty === true)
      return volume;
    const seed = this.#seed(root, item);
    if (this.#kindOf(root) !== 'shown') this.seeds.set(volume, seed);
    return volume;
  }

  /** Returns the mount of a single file: a copy, or the file in a volume if some container may write it. */
  #file(
    path: string,
    item: Field,
    access: { readonly target: string; readonly readOnly: boolean | undefined },
  ): ContainerMount {
    const draft = this.#draft;
    const { host, findings, project } = draft;
    const shown = relative(project.directory, path);
    // A private value protects the app, and with it the volume that gets a copy of this file.
    const content = project.environmentFiles.has(path) && this.#privateContent(path, item, shown);
    if (!this.#written.has(path))
      return content === false ? this.#copy(path, item, access) : { type: 'text', target: access.target, ...content };
    if ((this.#settings.fields.replicas ?? 1) > 1) {
      if (content !== false) throw new FieldError(item.at, `several replicas cannot write ${shown}; add :ro`);
      const text = `each replica changes its own copy of ${shown}, which stays on its node; add :ro if the app only reads it`;
      findings.warn('fileOnEachNode', item.at, text);
      return this.#copy(path, item, access);
    }
    const volume = this.#fileVolume(path);
    const root = this.#rootOf(path);
    const mount = { type: 'volume', isFile: true, ...access } as const;
    if (!this.#existing.includes(volume) && this.#isWritten(root))
      return { ...mount, source: this.#useFolder(root, item), subpath: relative(root, path) };
    this.volumes.add(volume);
    const hasContent = host.kindOf(path) === 'file' && this.#settings.volumes.get(volume)?.isEmpty !== true;
    if (hasContent) this.files.set(volume, path);
    const isPublic = hasContent && content === false && host.isPartial?.(path) !== true;
    const files = isPublic ? this.#upload(path, item) : undefined;
    return { ...mount, source: volume, subpath: basename(path), files };
  }

  /**
   * Returns the folder whose volume holds `path`: the outermost mounted folder, so that nested mounts form one tree. A
   * folder whose volume exists or has settings takes precedence, so that adding or removing a mount never gives a
   * container other data.
   */
  #rootOf(path: string): string {
    const folders = [path, ...ancestorsOf(path)];
    const isEstablished = (folder: string): boolean => {
      const volume = this.#folderVolume(folder);
      return this.#existing.includes(volume) || this.#settings.volumes.has(volume);
    };
    return folders.find(isEstablished) ?? folders.findLast((folder) => this.#mounted.has(folder)) ?? path;
  }

  #isWritten(root: string): boolean {
    this.#writtenRoots ??= new Set(
      [...this.#written].filter((path) => this.#draft.host.kindOf(path) !== 'file').map((path) => this.#rootOf(path)),
    );
    return this.#writtenRoots.has(root);
  }

  #folderVolume(path: string): string {
    return this.#nameInMesh(volumeNameOf(relative(this.#draft.project.directory, path) || '.', 'dir.'));
  }

  #fileVolume(path: string): string {
    return this.#nameInMesh(volumeNameOf(relative(this.#draft.project.directory, path), FILE_VOLUME_PREFIX));
  }

  #tmpfs(item: Field, target: string, flags: string): ContainerMount {
    const options = new Map(flags.split(',').map((option) => splitOnce(option, '=')));
    const sizeBytes = bytesOf(options.get('size') ?? '');
    const mode = options.get('mode');
    const [uid, gid] = ['uid', 'gid'].map((key) => {
      const id = options.get(key) ?? '0';
      if (/^\d+$/.test(id)) return Number(id);
      this.#draft.findings.warn('tmpfsOption', item.at, `the tmpfs option ${key} needs a number`);
      return 0;
    });
    const others = [...options.keys()].filter(
      (key) => !TMPFS_OPTION.test(key) && (key !== 'size' || sizeBytes === undefined),
    );
    if (others.length > 0)
      this.#draft.findings.warn(
        'tmpfsOption',
        item.at,
        `the tmpfs options ${others.join(', ')} are not supported; use only size in bytes, mode, uid and gid`,
      );
    return {
      type: 'tmpfs',
      target,
      sizeBytes,
      mode: mode === undefined ? undefined : Number.parseInt(mode, 8),
      noExec: !options.has('exec') || undefined,
      ...(uid !== 0 && { uid }),
      ...(gid !== 0 && { gid }),
    };
  }

  #fileObject(kind: 'configs' | 'secrets', item: Field): ContainerMount {
    const draft = this.#draft;
    const name = textOf(draft.take(item, 'source'));
    const declared = child(draft.project.model, kind, name);
    const given = textOf(draft.take(item, 'target')) || name;
    const target = given.startsWith('/') ? given : `${kind === 'secrets' ? '/run/secrets' : ''}/${given}`;
    const [file, variable, content] = ['file', 'environment', 'content'].map((key) => draft.take(declared, key));
    if (file !== undefined && kind === 'configs') {
      if (draft.host.kindOf(textOf(file)) === 'missing')
        throw new FieldError(file.at, `${textOf(file)} does not exist; create it`);
      return this.#copy(textOf(file), file, { target, readOnly: true });
    }
    const contentOf = (): FileContent => {
      if (draft.take(declared, 'external') !== undefined) {
        const secret = `SECRET_${String(draft.secrets.size + 1)}`;
        draft.secrets.set(secret, textOf(child(declared, 'name')));
        return { content: { secret } };
      }
      if (content !== undefined) return { content: draft.valueOf(content, name) };
      if (file !== undefined) return this.#privateContent(textOf(file), file, name);
      const value = variable?.lookup?.(textOf(variable));
      if (value === undefined)
        throw new FieldError(
          (variable ?? item).at,
          `${name} has no value; give it a file, or set its variable in .env`,
        );
      return { content: draft.conceal(value, name) };
    };
    const mode = draft.take(item, 'mode');
    const [uid, gid] = ['uid', 'gid'].map((key) => numberOf(draft.take(item, key)));
    return { type: 'text', ...contentOf(), target, mode: mode && Number.parseInt(textOf(mode), 8), uid, gid };
  }

  /** Makes the exact bytes of a file a private value. */
  #privateContent(path: string, { at }: Field, label: string): FileContent {
    const draft = this.#draft;
    const bytes = readBytes(draft.host, path, at);
    const text = exactText(bytes);
    if (text !== undefined) return { content: draft.conceal(text, label) };
    return { content: draft.conceal(bytes.toString('base64'), label), encoding: 'base64' };
  }

  #copy(
    path: string,
    item: Field,
    access: { readonly target: string; readonly readOnly: boolean | undefined },
  ): ContainerMount {
    const draft = this.#draft;
    const file = access.readOnly === true ? draft.host.privateFileAt?.(path) : undefined;
    if (file === undefined) return { type: 'files', source: this.#upload(path, item), ...access };
    const content = draft.conceal(file.text, relative(draft.project.directory, path));
    return { type: 'text', target: access.target, content, mode: file.mode };
  }

  #upload(path: string, item: Field): string {
    const known = this.uploads.findIndex((upload) => upload.path === path);
    return pendingDigest(known >= 0 ? known : this.uploads.push({ path, at: item.at }) - 1);
  }

  #seed(path: string, { at }: Field): LocalPath {
    const draft = this.#draft;
    const { environmentFiles, directory } = draft.project;
    // A private value protects the app, and with it the volume that gets a copy of this file.
    for (const file of [...environmentFiles].filter((each) => each.startsWith(`${path}/`)))
      draft.conceal(readText(draft.host, file, at), relative(directory, file));
    return { path, at };
  }

  #volumeName(origin: string, prefix = ''): string {
    const name = this.#nameInMesh(volumeNameOf(origin, prefix));
    this.volumes.add(name);
    return name;
  }

  #nameInMesh(own: string): string {
    const earlier = this.#settings.renamed.get(own);
    const name = earlier === undefined ? own : textOf(earlier);
    if (earlier !== undefined && !/^[a-z\d][\w.-]{0,62}$/i.test(name))
      throw new FieldError(earlier.at, "expected a volume's name as in `robonet volume list`, without the app's");
    if (earlier !== undefined) this.renamed.set(own, name);
    return name;
  }
}

function lastByTarget(mounts: readonly (readonly [Field, ContainerMount])[]): (readonly [Field, ContainerMount])[] {
  return [...new Map(mounts.map((entry) => [entry[1].target, entry])).values()];
}

function splitOnce(text: string, separator = ':'): [string, string] {
  const [first = '', ...rest] = text.split(separator);
  return [first, rest.join(separator)];
}
