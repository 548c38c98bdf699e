/** The guides to tasks, pools, workflows, plugins, models, sentences and voice. */
import { encodeWav } from '#agent/features/interfaces/voice/audio/wav.ts';
import { speak } from '#test/kit/speech.ts';
import { tinyModel } from '#test/kit/tiny-model.ts';
import { speechTree } from '../../lab/base-tree.ts';
import { installLlamaServer, startPacedModel, TINY_MODEL_OPTIONS } from '../../stage/models.ts';
import { robonetProgram } from '../../stage/programs.ts';
import { furnish } from '../../stage/voice.ts';
import { NODES, USER } from '../default-mesh.ts';
import { deployApp, installProgram, SCHEDULE_BACKUP } from '../preconditions.ts';
import type { Scenes } from '../scene.ts';

const SCRIPT = '#!/bin/sh\necho done\n';
const SENSOR = String.raw`mkdir -p /srv/w1/28-01; printf '58 01 : crc=f9 YES\n58 01 t=48000\n' >/srv/w1/28-01/w1_slave`;
const CLIENT_TEST = 'agent/client/client.test.ts';

export const work: Scenes = {
  api: {
    // Only a node has the agent's socket.
    seats: ['node'],
    examples: {
      'api objects.get': { prints: /water at six/ },
      "from 'robonet-client'": { testedBy: CLIENT_TEST },
      'import http.client': { testedBy: CLIENT_TEST },
      "'changes.plan'": { testedBy: CLIENT_TEST },
      "'services.deploy'": { testedBy: 'test/lan/app-client.test.ts' },
    },
  },

  federation: {
    hosts: () => [{ name: 'valley', kind: 'booted', programs: { robonet: robonetProgram() } }],
    files: { 'data.csv': 'a\nb\n' },
    placeholders: {
      'valley.example.net': (reader) => reader.host('valley').address,
      CARD: (reader) => reader.lastSeen(/(rnsite1-[\w-]{20,})/),
      FINGERPRINT: (reader) => reader.lastSeen(/federation add ((?:[A-Z0-9]{4}-){3,}[A-Z0-9]{4})/),
    },
    prepare: (reader) => reader.type('sudo robonet init valley', { on: 'valley' }),
    examples: {
      'robonet federation$': { before: (reader) => reader.until('robonet federation | grep home', 'valley') },
      'run --on valley': {
        before: (reader) => reader.until('robonet run --on valley -- true'),
        prints: /2 data\.csv/,
      },
    },
  },

  forge: {
    files: { 'reviews.txt': 'good\nbad\n', 'notes.txt': 'water at six\n' },
    async prepare(reader) {
      for (const node of ['shed', 'kitchen']) {
        const { child } = await startPacedModel(reader.host(node), 11434, { text: 'yes' });
        reader.cleanUp.defer(() => void child.kill());
      }
      await reader.admin('robonet forge add localhost:11434 --on kitchen');
      await reader.write('qwen3-4b.gguf', tinyModel('yes'));
      installLlamaServer(reader.host('attic'), '/usr/local/bin/real-llama-server');
      await installProgram(reader, 'llama-server', `exec real-llama-server "$@" ${TINY_MODEL_OPTIONS}`);
    },
    examples: {
      'sky blue': { prints: /yes/ },
      '--private': { before: (reader) => reader.admin('robonet node allow shed private-prompts --yes') },
    },
  },

  plugins: {
    async prepare(reader) {
      await reader.host('attic').enableControllers(['cpu', 'cpuacct', 'pids', 'memory']);
      await reader.root('attic', SENSOR);
    },
    examples: {
      '--skill greet': { prints: /Hello, Ada, from attic/ },
      'plugin new water': {
        after: (reader) => reader.run('sed -i s,/sys/devices/w1_bus_master1,/srv/w1, water/plugin.yaml'),
      },
      '--sign': {
        // As the guide says, a key that is no operator's must be trusted first.
        async before(reader) {
          if (reader.seat === 'laptop') return;
          await reader.run('robonet plugin sign ./water');
          await reader.run(`robonet plugin trust me ${reader.lastSeen(/(rnop1\.[\w-]+)/)}`);
        },
      },
      'ask water': { prints: /attic +28-01 +48/ },
      'plugin upgrade': { before: (reader) => reader.run(`sed -i 's/^version: .*/version: 0.2.0/' greet/plugin.yaml`) },
    },
  },

  pools: {
    files: {
      'hosts.txt': 'attic\nshed\n',
      'check.sh': 'echo "$1 is up"\n',
      'photos/cat.jpg': 'cat',
      'upload.sh': SCRIPT,
      'record.sh': SCRIPT,
    },
    prepare: (reader) => installProgram(reader, 'convert', 'cp "$1" "$2"'),
    examples: {
      'map -- factor': { prints: /1000: 2 2 2 5 5 5\n[^]*1001: 7 11 13\n[^]*1020: / },
      '--transferfile': { after: (reader) => reader.run('cmp photos/cat.jpg photos/cat.png') },
      'primes 91': { prints: /91: 7 13/ },
      'submit echo': { prints: /\{"a":\[1\]\}/ },
      'barrier wait': {
        before: (reader) =>
          Promise.all(NODES.map((node) => reader.background('robonet barrier wait recording 4', reader.host(node)))),
      },
    },
  },

  'running-commands': {
    files: {
      'big.log': 'line\n'.repeat(10_000),
      'cleanup.sh': SCRIPT,
      measure: SCRIPT,
      motd: 'Hello\n',
      'site/index.html': 'Hello\n',
    },
    placeholders: {
      '3fa9c2d10b6e77a4': (reader) => reader.lastSeen(/^([0-9a-f]{16})$/m),
      'task 3fa9c2d10b6e77a4': (reader) => `task ${reader.lastSeen(/^([0-9a-f]{16}) +exit 0/m)}`,
      'cores=4,memory=2G': 'cores=1,memory=200M',
    },
    async prepare(reader) {
      await installProgram(reader, 'make', 'echo made');
      await reader.root('attic', 'echo installed >/var/log/dpkg.log');
    },
    examples: {
      'run --all -- cat': { prints: /exit code 0\nhello/ },
      '-- gzip': { after: (reader) => reader.run('zcat big.log.gz | cmp - big.log') },
      'robonet shell': { answers: [[/[$#] $/, 'exit\r']] },
      'robonet forward': { until: /(?:localhost|127\.0\.0\.1):\d+/ },
      'forward attic-pi': { before: (reader) => reader.root('attic', 'busybox httpd -p 127.0.0.1:631') },
      'forward web': {
        before: (reader) => reader.run('robonet service run web --on attic --port 8080 -- busybox httpd -f -p 8080'),
      },
    },
  },

  sentences: {
    files: { 'docs/tax.txt': 'paid', 'photos/2025/beach.jpg': 'sand' },
    placeholders: { laptop: 'kitchen', 'two hours ago': '1 second ago' },
    async prepare(reader) {
      await deployApp(reader, 'wiki');
      await reader.run(
        'robonet service run web -- sleep 900',
        'robonet store put docs',
        'robonet store put photos',
        'robonet store rm docs/tax.txt',
      );
      await reader.admin(`${SCHEDULE_BACKUP} --yes`);
    },
    examples: {
      'deleted from docs': { prints: /docs\/tax\.txt/ },
      rebot: { answers: [[/press Enter to cancel: $/, '\r']], prints: /1\. reboot shed/, exit: 65 },
    },
  },

  'task-grants': {
    async prepare(reader) {
      await reader.root(
        'attic',
        'mknod -m 666 /dev/video0 c 1 5; mkdir -m 777 /srv/clips; install -d -o pi /home/pi/app',
      );
      await installProgram(reader, 'fswebcam', 'head -c 100 /dev/video0 >"$1"');
      await installProgram(reader, 'git', 'touch pulled');
      await installProgram(reader, 'snap', 'head -c 100 /dev/video0 >/srv/clips/snap.jpg');
      await reader.admin('robonet config set skills.snap /usr/local/bin/snap --node attic --yes');
    },
  },

  voice: {
    hosts: async () => [{ name: 'office', kind: 'booted', base: await speechTree() }],
    async prepare(reader) {
      const office = reader.host('office');
      await reader.admin(`provision ${USER}@${office.address} --accept-new --yes`);
      const room = await furnish(office);
      reader.cleanUp.defer(() => room.close());
      await reader.write('question.wav', encodeWav(speak('status', { voice: 'flite:rms' })), office);
    },
    examples: {
      // The microphone is on that node.
      'robonet voice': { on: 'office' },
      'voice listen': { until: 10_000 },
      'voice switch': { until: 10_000 },
    },
  },

  workflows: {
    files: { 'hello.yaml': /^name: hello/ },
    examples: { 'workflow logs': { prints: /== second on \w+\ntwo/ } },
  },
};
