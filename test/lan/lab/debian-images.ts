/**
 * Container images of real servers, made from Debian 13's packages without an engine. Each is configured like the image of the same name on
 * Docker Hub, and has busybox as its shell. They are built once, outside the lab, and cached with its trees.
 */
import { hash } from 'node:crypto';
import { globSync } from 'node:fs';
import { mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { bootstrap, cachedFolder, SUITES } from './base-tree.ts';
import { runChecked } from './command.ts';

export interface Recipe {
  readonly tag: string;
  /** Files and folders of the packages, as glob patterns. The libraries that the programs link to are added. */
  readonly programs: readonly string[];
  readonly data: readonly string[];
  readonly files: Readonly<Record<string, string>>;
  /** Files and folders from outside the packages, by their path in the image. */
  readonly copies?: Readonly<Record<string, string>>;
  readonly config: Readonly<Record<string, unknown>>;
}

const PACKAGES = ['busybox', 'util-linux', 'nginx', 'postgresql-17', 'miniflux'];
const PG = 'usr/lib/postgresql/17';
const PATH = `PATH=/${PG}/bin:/usr/sbin:/usr/bin`;

const NGINX_CONF = `user nobody nogroup;
pid /tmp/nginx.pid;
error_log stderr;
events {}
http {
  types { text/html html; }
  access_log /dev/stdout;
${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `  ${kind}_temp_path /tmp/${kind};`).join('\n')}
  include /etc/nginx/conf.d/*.conf;
}
`;

const START_POSTGRES = `#!/bin/sh -e
if [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA" /run/postgresql
  chown -R postgres:postgres "$PGDATA" /run/postgresql
  chmod 700 "$PGDATA"
  exec /usr/bin/setpriv --reuid=postgres --regid=postgres --clear-groups "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  [ -z "$POSTGRES_PASSWORD_FILE" ] || POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
  echo "\${POSTGRES_PASSWORD:?is needed for a new database}" >/tmp/password
  initdb --username="\${POSTGRES_USER:=postgres}" --pwfile=/tmp/password --auth=trust --encoding=UTF8 --no-locale
  rm /tmp/password
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
  [ "\${POSTGRES_DB:=$POSTGRES_USER}" = postgres ] || echo "create database \\"$POSTGRES_DB\\"" | postgres --single postgres
fi
exec "$@"
`;

const BASE = {
  programs: ['usr/bin/busybox', 'usr/bin/setpriv'],
  data: [],
  files: {
    'etc/passwd':
      'root:x:0:0::/root:/bin/sh\npostgres:x:70:70::/var/lib/postgresql:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n',
    'etc/group': 'root:x:0:\npostgres:x:70:\nnogroup:x:65534:\n',
  },
};

const RECIPES = {
  nginx: {
    tag: 'localhost/nginx:1',
    programs: ['usr/sbin/nginx'],
    data: [],
    files: {
      'etc/nginx/nginx.conf': NGINX_CONF,
      'etc/nginx/conf.d/default.conf': 'server { listen 80; root /usr/share/nginx/html; }\n',
      'usr/share/nginx/html/index.html': 'Welcome to nginx!\n',
    },
    config: { Env: [PATH], Cmd: ['nginx', '-g', 'daemon off;'], ExposedPorts: { '80/tcp': {} }, StopSignal: 'SIGQUIT' },
  },
  postgres: {
    tag: 'localhost/postgres:17',
    programs: [
      ...['postgres', 'initdb', 'pg_ctl', 'pg_isready', 'pg_dump', 'pgbench', 'psql'].map(
        (name) => `${PG}/bin/${name}`,
      ),
      ...['plpgsql', 'dict_snowball', 'hstore', 'amcheck'].map((name) => `${PG}/lib/${name}.so`),
    ],
    data: ['usr/share/postgresql/17', 'usr/share/zoneinfo'],
    files: { 'usr/bin/start-postgres': START_POSTGRES },
    config: {
      Env: [PATH, 'PGDATA=/var/lib/postgresql/data'],
      Entrypoint: ['start-postgres'],
      Cmd: ['postgres'],
      Volumes: { '/var/lib/postgresql/data': {} },
      ExposedPorts: { '5432/tcp': {} },
      StopSignal: 'SIGINT',
    },
  },
  miniflux: {
    tag: 'localhost/miniflux:2',
    programs: ['usr/bin/miniflux'],
    data: [],
    files: {},
    config: {
      Env: [PATH, 'LISTEN_ADDR=0.0.0.0:8080'],
      User: '65534',
      Cmd: ['miniflux'],
      ExposedPorts: { '8080/tcp': {} },
    },
  },
} as const satisfies Readonly<Record<string, Recipe>>;

const NETWORK_PACKAGES = ['busybox', 'util-linux', 'mosquitto', 'mosquitto-clients', 'dnsmasq-base'];
const NETWORK_RECIPES = {
  mosquitto: {
    tag: 'localhost/mosquitto:2',
    programs: ['usr/sbin/mosquitto', 'usr/bin/mosquitto_pub', 'usr/bin/mosquitto_sub'],
    data: [],
    files: {},
    config: { Env: [PATH], User: '65534', Cmd: ['mosquitto', '-c', '/mosquitto/config/mosquitto.conf'] },
  },
  dnsmasq: {
    tag: 'localhost/dnsmasq:2',
    programs: ['usr/sbin/dnsmasq'],
    data: [],
    files: {},
    config: { Env: [PATH], Entrypoint: ['dnsmasq', '--keep-in-foreground', '--pid-file', '--log-facility=-'] },
  },
} as const satisfies Readonly<Record<string, Recipe>>;

type Archives<Name extends string> = Readonly<Record<Name, string>>;

/** The paths of the archives, as `docker save` would write them: `localhost/nginx:1`, `localhost/postgres:17` and `localhost/miniflux:2`. */
export const debianImages = (): Promise<Archives<keyof typeof RECIPES>> => buildImages(PACKAGES, RECIPES);

/** The same for `localhost/mosquitto:2` and `localhost/dnsmasq:2`. */
export const networkImages = (): Promise<Archives<keyof typeof NETWORK_RECIPES>> =>
  buildImages(NETWORK_PACKAGES, NETWORK_RECIPES);

export async function buildImages<Name extends string>(
  packages: readonly string[],
  recipes: Readonly<Record<Name, Recipe>>,
  suite: string = SUITES[0],
): Promise<Archives<Name>> {
  const folder = await cachedFolder('images', [2, packages, BASE, recipes], async (target) => {
    const tree = await unpacked(packages, suite);
    const work = join(target, 'work');
    const base = await layerOf(tree, BASE, await skeleton(tree, join(work, 'base')));
    for (const [name, recipe] of Object.entries<Recipe>(recipes))
      await writeArchive(
        join(target, `${name}.tar`),
        recipe,
        [base, await layerOf(tree, recipe, join(work, name))],
        join(work, `${name}-archive`),
      );
    await rm(work, { recursive: true });
  });
  return Object.fromEntries(Object.keys(recipes).map((name) => [name, join(folder, `${name}.tar`)])) as Archives<Name>;
}

/** Debian 12's packages still have files outside `/usr`, and an absolute link to the loader. */
const MERGE_USR = `for name in bin sbin lib lib64; do
  [ ! -L $name ] || continue
  [ ! -d $name ] || { cp -alf $name usr/; rm -r $name; }
  ln -s usr/$name $name
done
for link in $(find usr/lib*/ -maxdepth 1 -name 'ld-*' -lname '/*'); do ln -sfr ".$(readlink $link)" $link; done`;

const unpacked = (packages: readonly string[], suite: string): Promise<string> =>
  cachedFolder('unpacked', [suite, packages], async (tree) => {
    await bootstrap(suite, tree, packages, 'extract');
    await runChecked(['sh', '-ec', MERGE_USR], { cwd: tree });
  });

/** The folders and links that the packages' installation scripts would make. */
async function skeleton(tree: string, root: string): Promise<string> {
  await mkdir(join(root, 'usr/bin'), { recursive: true });
  await runChecked(['install', '-d', '-m', '1777', join(root, 'tmp')]);
  for (const name of ['bin', 'lib', 'lib64']) await symlink(`usr/${name}`, join(root, name));
  await mkdir(join(root, 'var'));
  await symlink('../run', join(root, 'var/run'));
  const applets = (await runChecked(['chroot', tree, '/usr/bin/busybox', '--list'])).stdout.trim().split('\n');
  for (const applet of applets)
    if (!['busybox', 'setpriv'].includes(applet)) await symlink('busybox', join(root, 'usr/bin', applet));
  return root;
}

/** An uncompressed tar file. */
async function layerOf(
  tree: string,
  { files, copies = {}, ...patterns }: Omit<Recipe, 'tag' | 'config'>,
  root: string,
): Promise<Buffer> {
  const programs = globSync(patterns.programs, { cwd: tree });
  const data = globSync(patterns.data, { cwd: tree });
  const paths = new Set(programs);
  const loader = process.arch === 'x64' ? '/lib64/ld-linux-x86-64.so.2' : '/lib/ld-linux-aarch64.so.1';
  for (const program of programs) {
    const { stdout } = await runChecked([
      'chroot',
      tree,
      '/usr/bin/busybox',
      'env',
      'LD_TRACE_LOADED_OBJECTS=1',
      loader,
      `/${program}`,
    ]);
    for (const library of stdout.match(/\/lib\S+(?= \(0x)/g) ?? []) paths.add(`usr${library}`);
  }
  await mkdir(root, { recursive: true });
  // A library's name is usually a link, and Debian's time zones have links that lead nowhere.
  if (paths.size > 0) await runChecked(['cp', '--parents', '--dereference', ...paths, root], { cwd: tree });
  if (data.length > 0) await runChecked(['cp', '--parents', '--archive', ...data, root], { cwd: tree });
  for (const [path, source] of Object.entries(copies)) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await runChecked(['cp', '--archive', source, join(root, path)]);
  }
  for (const [path, text] of Object.entries(files)) {
    await rm(join(root, path), { force: true });
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
  await runChecked(['tar', '--create', '--sort=name', '--mtime=@0', '--file', `${root}.tar`, '--directory', root, '.']);
  return readFile(`${root}.tar`);
}

async function writeArchive(
  file: string,
  { tag, config }: Recipe,
  layers: readonly Buffer[],
  folder: string,
): Promise<void> {
  const digests = layers.map((layer) => hash('sha256', layer));
  const configuration = JSON.stringify({
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    os: 'linux',
    config,
    rootfs: { type: 'layers', diff_ids: digests.map((digest) => `sha256:${digest}`) },
    history: layers.map(() => ({})),
  });
  const manifest = {
    Config: `${hash('sha256', configuration)}.json`,
    RepoTags: [tag],
    Layers: digests.map((digest) => `${digest}.tar`),
  };
  await mkdir(folder);
  await writeFile(join(folder, 'manifest.json'), JSON.stringify([manifest]));
  await writeFile(join(folder, manifest.Config), configuration);
  for (const [index, layer] of layers.entries())
    await writeFile(join(folder, manifest.Layers[index] ?? ''), gzipSync(layer, { level: 1 }));
  await runChecked([
    'tar',
    '--create',
    '--file',
    file,
    '--directory',
    folder,
    'manifest.json',
    manifest.Config,
    ...manifest.Layers,
  ]);
}
