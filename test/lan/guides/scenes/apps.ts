/** The guides to apps, services and their addresses. */
import { IMAGE } from '../default-mesh.ts';
import {
  composeFile,
  copyExample,
  deployApp,
  installProgram,
  onEachNode,
  pushFeedsImages,
  pushImage,
  pushTinyImage,
} from '../preconditions.ts';
import type { Scenes } from '../scene.ts';

const WEB_SERVER = 'robonet service run wiki --port 8080 -- busybox httpd -f -p 8080';
const JELLYFIN = `services:
  jellyfin:
    image: ${IMAGE}
    ports: ['8096:8080']
    volumes: ['/DATA/AppData/jellyfin:/data', '/DATA/Media:/media']
x-casaos: {main: jellyfin, title: {en_US: Jellyfin}, tagline: {en_US: Films and photos}}
`;

export const apps: Scenes = {
  addresses: {
    placeholders: { '192.168.1.53': '10.77.0.53' },
    async prepare(reader) {
      await reader.run(WEB_SERVER);
      await deployApp(reader, 'dns', { port: 8053 });
    },
    examples: {
      'name list': { prints: /wiki +wiki +\w+ +http:\/\/wiki\.local/ },
      'store s3 --listen': { on: 'kitchen' },
      'name add s3': { on: 'kitchen' },
    },
  },

  'app-upkeep': {
    files: {
      'feeds/.env': 'REGISTRY=localhost\nDB_PASSWORD=changeme1\nADMIN_PASSWORD=changeme2\n',
      'schedule.yaml': /pg_dump -U feeds \| gzip/,
    },
    async prepare(reader) {
      await copyExample(reader, 'feeds');
      await pushFeedsImages(reader);
      await reader.run('cd feeds', 'robonet app up', 'cp ../schedule.yaml compose.override.yaml');
    },
    examples: {
      'volume files': { prints: /feeds-\w+\.sql\.gz/ },
      'app up db': {
        // The lab has one version of PostgreSQL. The second tag stands for the next.
        async before(reader) {
          await pushImage(reader, 'postgres', 'localhost/library/postgres:18-alpine');
          await reader.run(`sed -i 's/17-alpine/18-alpine/; s/ database:/ database-18:/' compose.yaml`);
        },
      },
    },
  },

  apps: {
    files: { 'feeds/compose.yaml': composeFile() },
    prepare: (reader) => reader.run('cd feeds'),
    examples: {
      'app up$': { prints: /feeds: 1 of 1 replicas healthy on \w+\n +http:\/\/feeds\.local/ },
      '--from-docker': { testedBy: 'test/lan/moving-in-from-laptop.test.ts' },
    },
  },

  catalogues: {
    files: { 'CasaOS-AppStore/Apps/Jellyfin/docker-compose.yml': JELLYFIN },
    prepare: (reader) => reader.root('attic', 'mkdir /mnt/usb/media'),
    examples: { 'app search': { prints: /jellyfin/ }, MEDIA_FOLDER: { prints: /healthy on attic/ } },
  },

  containers: {
    placeholders: {
      'nginx:1.27': 'localhost/nginx:1',
      'alpine:3.21': IMAGE,
      '/etc/os-release': '/www/index.html',
    },
    prepare: (reader) => pushImage(reader, 'nginx', 'localhost/nginx:1'),
  },

  'edge-devices': {
    placeholders: { cellar: 'shed', van: 'shed' },
    async prepare(reader) {
      await copyExample(reader, 'sensor-logger');
      await reader.run('cd sensor-logger', `sed -i 's|^FROM .*|FROM ${IMAGE}|' Dockerfile`);
    },
    examples: {
      '--canary': { before: (reader) => reader.run(`echo '# edited' >>logger.sh`) },
    },
  },

  holds: {
    files: { 'drive-route': '#!/bin/sh\n', survey: '#!/bin/sh\n' },
    placeholders: { rover: 'attic' },
    async prepare(reader) {
      // In a container, roboNet makes this folder.
      await reader.run('mkdir /tmp/balena');
      await reader.background('sudo systemd-inhibit --why=mapping sleep 900', reader.host('attic'));
      await reader.until('robonet node holds | grep mapping');
    },
    examples: {
      'node holds$': { prints: /attic: .*keeps a hold/ },
      'systemd-inhibit': {
        on: 'kitchen',
        before: (reader) => reader.write('survey', '#!/bin/sh\n', reader.host('kitchen')),
      },
    },
  },

  https: {
    prepare: (reader) => reader.run(WEB_SERVER.replace(' --port', ' --publish --port')),
    examples: { 'https domain': { needsInternet: "Let's Encrypt and a DNS provider" } },
  },

  robots: {
    placeholders: { rover1: 'attic' },
    async prepare(reader) {
      await copyExample(reader, 'rover');
      // The example's own Dockerfile downloads a compiler. test/lan/robots.test.ts runs its real program.
      await reader.write('rover/Dockerfile', `FROM ${IMAGE}\nCOPY rover.c /bin/rover\nRUN chmod +x /bin/rover\n`);
      await reader.write('rover/rover.c', '#!/bin/sh\nwhile :; do echo "1,2,3" >>/data/track.csv; sleep 1; done\n');
      await reader.root(
        'attic',
        `mkdir -p /dev/serial/by-path; for n in 0 1; do mknod /dev/ttyUSB$n c 1 5
          ln -s ../../ttyUSB$n /dev/serial/by-path/platform-xhci-hcd.$n-usb-0:1:1.0; done`,
      );
      await reader.until('robonet node attic | grep ttyUSB1');
      await reader.run('cd rover');
    },
    examples: { '--watch': { until: /[Ww]atch/ } },
  },

  services: {
    async prepare(reader) {
      await onEachNode(
        reader,
        'mkdir /srv/www /srv/www-2; echo hello | tee /srv/www/index.html >/srv/www-2/index.html',
      );
      await reader.root('attic', 'mkdir -m 777 /srv/clips; mknod -m 666 /dev/video0 c 1 5');
      await installProgram(reader, 'record', 'exec sleep 900');
      await reader.admin('robonet secret set cam-token --on attic --yes', 'a token');
    },
    examples: {
      'service run web': { prints: /web: 1 of 1 replicas healthy on/ },
      '--follow': { until: 5_000 },
    },
  },

  updates: {
    placeholders: {
      '416d412': async (reader) => /^(\w+) .* replaced +\d/m.exec(await reader.run('robonet app history wiki'))![1]!,
    },
    async prepare(reader) {
      await pushTinyImage(reader, 'localhost/wiki:1', 'first');
      await deployApp(reader, 'wiki', { image: 'localhost/wiki:1' });
      await pushTinyImage(reader, 'localhost/wiki:1', 'second');
    },
  },
};
