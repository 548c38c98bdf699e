/**
 * Every reader of files that users write gets files of its largest allowed size. Its work must grow linearly: the
 * processor time for such a file is compared with that for a file an eighth as large.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { readEntry } from '#agent/features/deploy/catalog/casaos.ts';
import { originOf } from '#agent/features/deploy/catalog/follow.ts';
import { CATALOG_LIMITS } from '#agent/features/deploy/catalog/limits.ts';
import { planBuild } from '#agent/features/deploy/images/dockerfile/plan.ts';
import { BuildRefusal } from '#agent/features/deploy/images/dockerfile/refusal.ts';
import { dockerignoreOf } from '#agent/features/deploy/services/public/compose/ignore-rules.ts';
import { collectSource, readApp } from '#agent/features/deploy/services/public/compose/load.ts';
import { APP_LIMITS } from '#agent/lib/compose/limits.ts';
import { parseEnvFile } from '#agent/features/deploy/services/public/env-file.ts';
import { inlineVariables } from '#agent/features/interfaces/ui/apps/variables.ts';
import { readMeshFile } from '#agent/features/maintenance/apply/mesh-file.ts';
import { parseCredentials } from '#agent/features/maintenance/backups/storage/credentials.ts';
import { readRulesFile } from '#agent/features/monitoring/alerts/rules-file.ts';
import { parseManifest } from '#agent/features/work/plugins/package/parse-manifest.ts';
import { parseWorkflow } from '#agent/features/work/workflows/public/workflow-file.ts';
import { parseConfig } from '#agent/platform/config/read-config.ts';
import { isFault } from '#core/errors/fault.ts';
import { CloudConfig } from '#provisioner/image/card/cloud-config.ts';
import { inventoryBytesMax, parseInventory } from '#provisioner/inventory/inventory.ts';
import { readSeed, SEED_BYTES_MAX } from '#provisioner/seed/seed.ts';
import { resolveWithoutOpenSsh } from '#provisioner/ssh/client-config.ts';
import { matchesHosts, parseKnownHosts } from '#provisioner/ssh/known-hosts.ts';
import { knownHostsBytesMax } from '#provisioner/ssh/limits.ts';

const KIB = 1024;
/** Linear work grows 8 times and quadratic work 64 times. */
const GROWTH_MAX = 24;
/** Less processor time than this is too little to compare, and harmless. */
const NEGLIGIBLE_MS = 400;

const folder = mkdtempSync(join(tmpdir(), 'large-files-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns a function that makes a text of at most `size` characters: `head`, numbered parts, and `tail`. */
const repeating =
  (head, part, tail = '') =>
  (size) => {
    const parts = [head];
    let length = head.length + tail.length;
    for (let index = 0; length + part(index).length <= size; index++) {
      parts.push(part(index));
      length += part(index).length;
    }
    return parts.join('') + tail;
  };

/** Long runs of one character or pair, which show regular expressions that backtrack. */
const runsAfter = (head) =>
  Object.fromEntries(
    [' ', '\n', 'a', '0', '\\', '$a', '${', '"', '#', '[', '*', '{{', ': ', ','].map((run) => [
      `a run of ${JSON.stringify(run)}`,
      (size) => `${head}${run.repeat(Math.min(size - 200, size / 8) / run.length)}!\n`,
    ]),
  );

function readProject(files) {
  for (const [name, text] of Object.entries({ '.env': '', ...files })) writeFileSync(join(folder, name), text);
  collectSource(readApp({ workingDirectory: folder, files: [], environment: {} }));
}

const SERVICE = 'services:\n  a:\n    image: a\n';
const key = (indentation, value) => (index) => `${' '.repeat(indentation)}k${index}: ${value}\n`;
const variables = repeating('', (index) => `V${index}=1\n`);

const READERS = {
  'a Compose file': {
    size: APP_LIMITS.fileBytesMax,
    read: (text) => readProject({ 'compose.yaml': text }),
    files: {
      variables: repeating(`${SERVICE}    environment:\n`, key(6, 1)),
      'unset variables': repeating(`${SERVICE}    command: `, (index) => `$V${index} `),
      'unknown keys': repeating(SERVICE, key(4, 1)),
      services: repeating('services:\n', key(2, '{image: a, volumes: ["./a:/a"], ports: ["80"]}')),
      'missing dependencies': repeating('services:\n', (index) => `  k${index}: {image: a, depends_on: [x${index}]}\n`),
      'a chain of extends': repeating(SERVICE.replace('a:', 'k0:'), (n) => `  k${n + 1}: {extends: k${n}}\n`),
      ports: repeating(`${SERVICE}    ports:\n`, (index) => `    - ${1 + (index % 65_000)}:80\n`),
      mounts: repeating(`${SERVICE}    volumes:\n`, (index) => `    - ./v${index}:/v${index}\n`),
      volumes: (size) =>
        repeating(`${SERVICE}    volumes:\n`, (index) => `    - k${index}:/v${index}\n`)(size / 2) +
        repeating('volumes:\n', key(2, '{}'))(size / 2),
      'comments without a space': repeating(`${SERVICE}    labels:\n`, key(6, '"a"#b')),
      ...runsAfter(`${SERVICE}    command: a`),
    },
  },
  'the .env of a Compose project': {
    size: APP_LIMITS.fileBytesMax,
    read: (text) => readProject({ 'compose.yaml': `${SERVICE}    env_file: .env\n`, '.env': text }),
    files: {
      variables,
      'unset variables': repeating('', (index) => `V${index}=$W${index}\n`),
      'copies of a long value': (size) => repeating(`A=${'a'.repeat(size / 2)}\n`, (index) => `V${index}=a$A\n`)(size),
      ...runsAfter('A=a'),
    },
  },
  'an env_file that every service names': {
    size: APP_LIMITS.fileBytesMax,
    read: (text) => {
      const services = repeating('services:\n', key(2, '{image: a, env_file: .env}'))(text.length / 100);
      readProject({ 'compose.yaml': services, '.env': text });
    },
    files: { variables },
  },
  "the page's form for a Compose file": {
    size: APP_LIMITS.fileBytesMax,
    read: (text) => [inlineVariables(text), originOf(text)],
    files: { variables: repeating(`${SERVICE}    environment:\n`, key(6, 1)) },
  },
  "a catalogue's app": {
    size: CATALOG_LIMITS.fileBytesMax,
    read: (text) => readEntry('a', text),
    files: { variables: repeating(`x-casaos: {main: a}\n${SERVICE}    environment:\n`, key(6, '$A')) },
  },
  'a Dockerfile': {
    size: 200_000,
    read: (dockerfile) =>
      planBuild({
        dockerfile,
        args: {},
        target: '',
        architecture: '',
        secretIds: [],
        contextNamed: () => undefined,
        settingsOf: () => ({}),
      }),
    files: {
      instructions: repeating('', (index) => `ARG V${index}=1\n`),
      mounts: (size) => `${repeating('FROM a\nRUN', () => ' --mount=dst=a')(size)} b`,
      variables: repeating('FROM a\nENV', (index) => ` V${index}=$A`),
      comments: repeating('FROM a\n', () => '# a\nUSER \\\n b\n'),
      'here-documents': repeating('FROM a\n', () => 'RUN <<A\nA\n'),
      'open here-documents': repeating('', () => 'RUN <<A\n'),
      'arguments that double': repeating('ARG A0=aa\n', (index) => `ARG A${index + 1}=$A${index}$A${index}\n`),
      ...runsAfter('COPY --a'),
      ...Object.fromEntries(Object.entries(runsAfter('FROM a')).map(([name, file]) => [`${name} in FROM`, file])),
    },
  },
  'a .dockerignore': {
    size: APP_LIMITS.fileBytesMax,
    read: (text) => {
      writeFileSync(join(folder, '.dockerignore'), text);
      dockerignoreOf(folder, join(folder, 'Dockerfile'))('a/b', true);
    },
    files: {
      // V8 caches compiled regular expressions, so the small file must not repeat the large file's patterns.
      patterns: (size) => repeating('', (index) => `${index % 2 ? '!' : ''}${size}-${index}/*.log\n`)(size),
      'an open bracket': () => 'a[b\n',
      'repeated wildcards': () => `${'**/'.repeat(300)}c\n`,
      ...runsAfter('a'),
    },
  },
  'the environment file of a service': {
    size: 64 * KIB,
    read: parseEnvFile,
    files: { variables, ...runsAfter('A=a') },
  },
  'backup credentials': {
    size: 64 * KIB,
    read: (text) => parseCredentials(text, 'file'),
    files: { variables, ...runsAfter('key = a') },
  },
  'a mesh file': {
    size: 256 * KIB,
    read: (text) => readMeshFile(text, []),
    files: {
      services: repeating('services:\n', key(2, '{command: a}')),
      'unknown keys': repeating('', key(0, 1)),
      ...runsAfter('services:\n  a:\n    command: a'),
    },
  },
  'a workflow': {
    size: 256 * KIB,
    read: (text) => parseWorkflow('a.yaml', text),
    files: {
      steps: repeating('name: a\nsteps:\n', (index) => `  k${index + 1}: {run: a, after: [k${index}]}\n`),
      ...runsAfter('name: a\nsteps:\n  a:\n    run: a'),
    },
  },
  'alert rules': {
    size: 16 * KIB,
    read: (text) => readRulesFile(text, []),
    files: { 'unknown keys': repeating('', key(0, 1)) },
  },
  "a plugin's manifest": {
    size: 8 * KIB,
    read: (text) => parseManifest(Buffer.from(text)),
    files: { 'unknown keys': repeating('', key(0, 1)) },
  },
  'config.yaml': {
    size: 64 * KIB,
    read: (text) => parseConfig(text, 'config.yaml'),
    files: { labels: repeating('labels:\n', key(2, 1)), ...runsAfter('name: a') },
  },
  'a seed file': {
    size: SEED_BYTES_MAX,
    read: readSeed,
    files: { passwords: repeating('', (index) => `password: &a${index}\n`), ...runsAfter('wifi:\n  password: a') },
  },
  "a card's cloud-init file": {
    size: APP_LIMITS.fileBytesMax / 4,
    read: (text) => new CloudConfig('user-data', text),
    files: { keys: repeating('', key(0, 1)) },
  },
  'an inventory': {
    size: inventoryBytesMax,
    read: parseInventory,
    files: {
      'hosts in YAML': repeating('all:\n  hosts:\n', key(4, '')),
      'variables in YAML': repeating('all:\n  hosts: {a: }\n  vars:\n', key(4, 1)),
      'hosts in INI': repeating('[a]\n', (index) => `k${index}\n`),
      'nested groups in INI': repeating('[g0]\na\n', (index) => `[g${index + 1}:children]\ng${index}\n`),
      ...runsAfter('[a]\na b=a'),
    },
  },
  known_hosts: {
    size: knownHostsBytesMax,
    read: (text) => parseKnownHosts(text, 'known_hosts').filter(({ hosts }) => matchesHosts(hosts, 'a')),
    files: { hosts: repeating('', (index) => `k${index} ssh-ed25519 ${'A'.repeat(68)}\n`), ...runsAfter('a') },
  },
  'an SSH configuration': {
    size: 1024 * KIB,
    read: (text) => {
      mkdirSync(join(folder, '.ssh'), { recursive: true });
      writeFileSync(join(folder, '.ssh', 'config'), text);
      const override = { user: null, port: null, identityFiles: [] };
      resolveWithoutOpenSsh({ host: 'a', user: null, port: null }, { home: folder, user: 'a', override });
    },
    files: {
      hosts: repeating('', (index) => `Host k${index}\n  User a\n`),
      conditions: repeating('', () => 'Match host a\n  User a\n'),
      ...runsAfter('User a'),
    },
  },
};

/** A refusal is a valid result. Any other error fails the test. */
function processorMsOf(read, text) {
  const before = process.threadCpuUsage().user;
  try {
    read(text);
  } catch (error) {
    if (!isFault(error) && !(error instanceof BuildRefusal)) throw error;
  }
  return (process.threadCpuUsage().user - before) / 1000;
}

describe.each(Object.entries(READERS))('%s', (_name, { size, read, files }) => {
  test.each(Object.entries(files))('with %s', { timeout: 120_000 }, (_shape, file) => {
    const first = processorMsOf(read, file(size));
    const allowed = first < NEGLIGIBLE_MS ? NEGLIGIBLE_MS : GROWTH_MAX * processorMsOf(read, file(size / 8));
    // The first reading can include compiling the reader, or collecting the garbage of an earlier test.
    const large = first < allowed ? first : processorMsOf(read, file(size));
    expect(large).toBeLessThan(Math.max(allowed, NEGLIGIBLE_MS));
  });
});
