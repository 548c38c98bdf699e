import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { mountsOf } from '#agent/platform/workloads/container-mounts.ts';
import { PRIVATE_VALUES } from '../containers.ts';
import { newOptionOf } from '../new-options.ts';
import { collectSource, readApp, readWithDeployed } from './load.ts';
import { privateText, readSource } from './read-source.ts';

/** As the agent reads it from the source. */
function appOf(files) {
  const folder = mkdtempSync(join(tmpdir(), 'kiosk-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries({ 'Dockerfile.template': 'FROM tiny', ...files }))
    writeFileSync(join(folder, name), text);
  const { name, source } = collectSource(readApp({ workingDirectory: folder, files: [], environment: {} }));
  return readSource(name, source, []).app;
}
const specOf = (files) => appOf(files).spec;

const compose = (more = '') => ({ 'docker-compose.yml': `version: '2.1'\nservices: {main: {build: ., ${more}}}` });

test("a folder with only a template gets balena's one container", () => {
  expect(specOf({})).toMatchObject({
    mode: 'global',
    volumes: { 'resin-data': {} },
    containers: { main: { privileged: true, network: 'host', restart: 'always' } },
  });
});

test.each([
  ['apply to a project with a template', compose(), 'global', true],
  ['give way to the file', compose("restart: 'no', deploy: {mode: replicated}"), undefined, false],
  ['leave a project alone that Docker can build', { ...compose(), Dockerfile: 'FROM tiny' }, undefined, false],
])("balena's defaults %s", (_name, files, expectedMode, restarts) => {
  const { mode, containers } = specOf(files);
  expect([mode, containers.main.restart === 'always']).toEqual([expectedMode, restarts]);
});

test('naming a service keeps those that the app already has, also when the agent reads the source', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rover-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'compose.yaml'), 'services: {motors: {image: a}, lidar: {image: a}, sim: {image: a}}');
  const client = { call: async () => [{ name: 'rover', spec: { containers: { motors: {}, removed: {} } } }] };
  const options = { workingDirectory: folder, files: [], environment: {}, name: 'rover', services: ['lidar'] };
  const { name, source } = collectSource(await readWithDeployed(client, options, {}));
  expect(Object.keys(readSource(name, source, []).app.spec.containers)).toEqual(['motors', 'lidar']);
});

test.each([
  ['invalid UTF-8', Buffer.from('9aff10016b6579c328fee1e2', 'hex'), true],
  ['a zero byte', Buffer.from('a\0b'), true],
  ['UTF-16', Buffer.from('\ufeffkey', 'utf16le'), true],
  ['a byte order mark and CRLF', Buffer.from('\ufeffkey\r\n'), false],
  ['nothing', Buffer.alloc(0), false],
])('a secret file with %s reaches its container unchanged', (_name, bytes, isNewOption) => {
  const file = 'services: {web: {image: a, secrets: [key]}}\nsecrets: {key: {file: ./master.key}}';
  const app = appOf({ 'compose.yaml': file, 'master.key': bytes });
  const container = { name: 'web', spec: app.spec.containers.web, image: { digest: 'sha256:a', volumes: [] } };
  const [{ files }] = mountsOf({ name: 'vault', secrets: { [PRIVATE_VALUES]: privateText(app) } }, container, '/run');
  expect(Buffer.from(files[0].content, 'base64')).toEqual(bytes);
  expect(newOptionOf(app.spec) !== undefined).toBe(isNewOption);
});
