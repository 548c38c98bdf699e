/** A container image of a few megabytes, made from this machine's busybox without an engine or a registry. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { type Header, pack } from 'tar-stream';
import { runChecked } from '../lab/command.ts';

const BUSYBOX = '/bin/busybox';
const APPLETS =
  'cat chmod date echo env false find grep head httpd id ln ls mkdir nc nslookup printf sh sleep stat test touch true wc wget'.split(
    ' ',
  );

type Entry = readonly [header: Partial<Header> & { name: string }, content?: string | Buffer];

export interface TinyImage {
  /** Such as `localhost/tiny:1`. */
  readonly name: string;
  /** What it serves on port 8080. */
  readonly text: string;
  /** In Docker's words. Default: this machine's. */
  readonly architecture?: string;
  /** Further programs of this machine. */
  readonly programs?: readonly string[];
  /** A further file, to make the image large. The layers are then compressed. */
  readonly padding?: Buffer;
  /** Further commands of busybox. */
  readonly applets?: readonly string[];
  /** Further fields of its configuration, such as `Volumes` or `Healthcheck`. */
  readonly config?: Readonly<Record<string, unknown>>;
}

/** The archive that `docker save` would write. `/data` belongs to user 1000 and holds the file `seed`. */
export async function tinyImage(image: TinyImage): Promise<Buffer> {
  const { text, programs = [], applets = [], padding } = image;
  const libraries = (await runChecked(['ldd', BUSYBOX, ...programs])).stdout.match(/\/\S+(?= \()/g) ?? [];
  const layers = [
    await tarOf([
      ...[...new Set([BUSYBOX, ...programs, ...libraries])].map((path): Entry => [
        { name: path.slice(1), mode: 0o755 },
        readFileSync(path),
      ]),
      ...[...APPLETS, ...applets].map((applet): Entry => [
        { name: `bin/${applet}`, type: 'symlink', linkname: 'busybox' },
      ]),
      [{ name: 'tmp', type: 'directory', mode: 0o1777 }],
      [{ name: 'data', type: 'directory', uid: 1000, gid: 1000 }],
      [{ name: 'data/seed', uid: 1000, gid: 1000 }, 'from the image\n'],
    ]),
    await tarOf([[{ name: 'www/index.html' }, `${text}\n`]]),
    ...(padding === undefined ? [] : [await tarOf([[{ name: 'padding' }, padding]])]),
  ];
  return archiveOf(layers, image);
}

/** Small enough for a fixture: it runs the programs of its node, whose `/usr` the container must mount. */
export async function imageWithoutPrograms({ padding, ...image }: TinyImage): Promise<Buffer> {
  const links = ['bin', 'lib', 'lib64'].map((name): Entry => [{ name, type: 'symlink', linkname: `usr/${name}` }]);
  // It stays uncompressed, because zlib's threads do not follow the simulator's time.
  const large: Entry[] = padding === undefined ? [] : [[{ name: 'padding' }, padding]];
  return archiveOf([await tarOf([...links, ...large, [{ name: 'www/index.html' }, `${image.text}\n`]])], image);
}

function archiveOf(
  layers: readonly Buffer[],
  { name, architecture = process.arch === 'x64' ? 'amd64' : process.arch, config, padding }: TinyImage,
): Promise<Buffer> {
  const files = layers.map((layer) => `${hash('sha256', layer)}.tar`);
  const configuration = JSON.stringify({
    architecture,
    os: 'linux',
    config: {
      Env: ['PATH=/bin'],
      Cmd: ['httpd', '-f', '-v', '-p', '8080', '-h', '/www'],
      StopSignal: 'SIGKILL',
      ...config,
    },
    rootfs: { type: 'layers', diff_ids: layers.map((layer) => `sha256:${hash('sha256', layer)}`) },
    history: layers.map(() => ({})),
  });
  const configFile = `${hash('sha256', configuration)}.json`;
  return tarOf([
    ...layers.map((layer, index): Entry => [
      { name: files[index] ?? '' },
      padding === undefined ? layer : gzipSync(layer, { level: 1 }),
    ]),
    [{ name: configFile }, configuration],
    [{ name: 'manifest.json' }, JSON.stringify([{ Config: configFile, RepoTags: [name], Layers: files }])],
  ]);
}

function tarOf(entries: readonly Entry[]): Promise<Buffer> {
  const tar = pack();
  for (const [header, content = ''] of entries) tar.entry({ mtime: new Date(0), ...header }, content);
  tar.finalize();
  return buffer(tar as unknown as AsyncIterable<Buffer>);
}
