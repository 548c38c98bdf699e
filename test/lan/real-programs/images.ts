/**
 * Two versions of nine real programs, as images named `localhost/NAME:old` and `:new`. They come from Debian 12 and 13,
 * conda-forge and npm, so they must first be built outside the lab.
 */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { condaProgram } from '#scripts/toolchain/conda.ts';
import { cachedFolder } from '../lab/base-tree.ts';
import { runChecked } from '../lab/command.ts';
import { buildImages, type Recipe } from '../lab/debian-images.ts';

const VERSIONS = {
  old: { suite: 'bookworm', gitea: '1.25.4', syncthing: '1.30.0', nodeRed: '4.1.18' },
  new: { suite: 'trixie', gitea: '1.25.5', syncthing: '2.0.15', nodeRed: '5.0.7' },
} as const;
type Age = keyof typeof VERSIONS;

const PACKAGES = [
  'busybox',
  'util-linux',
  'bash',
  'git',
  'mariadb-server',
  'php-cli',
  'php-mysql',
  'wordpress',
  'qbittorrent-nox',
  'radicale',
  'samba',
  'smbclient',
  'mosquitto',
  'mosquitto-clients',
];
/** What programs from outside Debian link to. */
const RUNTIME = 'usr/lib/*/lib{stdc++,m,dl,pthread,rt,resolv}.so.?';

interface Program extends Partial<Omit<Recipe, 'tag'>> {
  /** The shell script that the container runs. */
  readonly start: string;
}

const MARIADB: Program = {
  programs: ['usr/sbin/mariadbd', 'usr/bin/{mariadb,mariadb-check,mariadb-upgrade,my_print_defaults}'],
  data: ['usr/bin/mariadb-install-db', 'usr/share/{mysql,mariadb}'],
  files: {
    'etc/my.cnf': '[mysqld]\nuser=nobody\ndatadir=/var/lib/mysql\nskip-name-resolve\ninnodb_log_file_size=8M\n',
  },
  start: `mkdir -p /run/mysqld /var/lib/mysql
chown nobody /run/mysqld /var/lib/mysql
[ -d /var/lib/mysql/mysql ] || mariadb-install-db --force --skip-test-db --auth-root-authentication-method=normal
mariadbd --skip-networking &
until mariadb -e 'select 1' >/dev/null 2>&1; do kill -0 $!; sleep 1; done
mariadb-upgrade --upgrade-system-tables
mariadb -e "create database if not exists wordpress; grant all on wordpress.* to wordpress identified by '$PASSWORD'; shutdown"
wait
exec mariadbd`,
  config: { Volumes: { '/var/lib/mysql': {} } },
};

const WORDPRESS: Program = {
  programs: ['usr/bin/php8.?', 'usr/lib/php/*/{mysqlnd,mysqli,ctype}.so'],
  data: ['usr/share/{wordpress,php,zoneinfo}'],
  files: {
    'usr/share/wordpress/wp-config.php': `<?php
define('DB_HOST', 'db');
define('DB_NAME', 'wordpress');
define('DB_USER', 'wordpress');
define('DB_PASSWORD', getenv('PASSWORD'));
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
`,
    'etc/php.ini': 'extension=mysqlnd\nextension=mysqli\nextension=ctype\ndisplay_errors=0\nlog_errors=1\n',
  },
  start: 'PHP_CLI_SERVER_WORKERS=2 exec /usr/bin/php8.? -c /etc/php.ini -S 0.0.0.0:80 -t /usr/share/wordpress',
};

const QBITTORRENT: Program = {
  programs: ['usr/bin/qbittorrent-nox', 'usr/lib/*/qt6/plugins/tls/*.so'],
  start: 'exec qbittorrent-nox --profile=/config',
};

const RADICALE: Program = {
  programs: ['usr/bin/python3', 'usr/lib/python3.*/lib-dynload/_{ssl,hashlib,ctypes,bz2,lzma}.*'],
  data: ['usr/lib/python3.*', 'usr/lib/python3/dist-packages/!(samba|cryptography)', 'usr/share/zoneinfo'],
  start: 'exec python3 -m radicale --hosts 0.0.0.0:5232 --auth-type none --storage-filesystem-folder /data',
};

const SAMBA: Program = {
  programs: ['usr/sbin/smbd', 'usr/bin/smbclient'],
  start: `mkdir -p /run/samba /var/log/samba /var/cache/samba /var/lib/samba/private
chown nobody /share
exec smbd --foreground --no-process-group --debug-stdout`,
};

const MOSQUITTO: Program = {
  programs: ['usr/sbin/mosquitto', 'usr/bin/mosquitto_{pub,sub}'],
  start: 'exec mosquitto -c /mosquitto/config/mosquitto.conf',
  config: { User: '65534' },
};

const gitea = (version: string): Program => ({
  programs: [RUNTIME, 'usr/bin/{git,bash}'],
  data: ['usr/bin/git-{upload,receive}-pack'],
  copies: { 'usr/bin/gitea': condaProgram(`gitea=${version}`, 'gitea') },
  start: 'exec gitea web',
  config: { User: '65534' },
});

const syncthing = (version: string): Program => ({
  programs: [RUNTIME],
  copies: { 'usr/bin/syncthing': condaProgram(`syncthing=${version}`, 'syncthing') },
  start: `if [ ! -e "$STHOMEDIR/config.xml" ]; then
  syncthing generate --home "$STHOMEDIR"
  sed -i -E 's/<(globalAnnounce|localAnnounce|relays|nat|crashReporting)Enabled>true/<\\1Enabled>false/; s/<urAccepted>0/<urAccepted>-1/' "$STHOMEDIR/config.xml"
fi
exec syncthing serve --no-browser --no-upgrade`,
  config: { User: '65534', Volumes: { '/var/syncthing': {} } },
});

async function nodeRed(version: string): Promise<Program> {
  const folder = await cachedFolder('node-red', [version], async (target) => {
    await mkdir(target);
    const options = ['--ignore-scripts', '--omit=optional', '--no-audit', '--no-fund'];
    await runChecked(['npm', 'install', '--prefix', target, ...options, `node-red@${version}`], { timeoutMs: 900_000 });
    await runChecked(['cp', process.execPath, join(target, 'node')]);
  });
  return {
    programs: [RUNTIME],
    copies: { 'opt/node-red': folder },
    start: 'cd /opt/node-red; exec ./node node_modules/node-red/red.js --no-telemetry --userDir /data flows.json',
    config: { User: '65534' },
  };
}

/** The paths of the archives. */
async function imagesOf(age: Age): Promise<readonly string[]> {
  const versions = VERSIONS[age];
  const programs = {
    mariadb: MARIADB,
    wordpress: WORDPRESS,
    qbittorrent: QBITTORRENT,
    radicale: RADICALE,
    samba: SAMBA,
    mosquitto: MOSQUITTO,
    gitea: gitea(versions.gitea),
    syncthing: syncthing(versions.syncthing),
    'node-red': await nodeRed(versions.nodeRed),
  };
  const archives: string[] = [];
  for (const [name, { start, files, config, ...rest }] of Object.entries(programs)) {
    const recipe: Recipe = {
      tag: `localhost/${name}:${age}`,
      programs: [],
      data: [],
      ...rest,
      files: { ...files, 'usr/bin/start': `#!/bin/sh -e\n${start}\n` },
      config: { Env: ['PATH=/usr/sbin:/usr/bin'], Cmd: ['start'], ...config },
    };
    archives.push(...Object.values(await buildImages(PACKAGES, { [name]: recipe }, versions.suite)));
  }
  return archives;
}

export async function realProgramImages(): Promise<Readonly<Record<Age, readonly string[]>>> {
  return { old: await imagesOf('old'), new: await imagesOf('new') };
}
