import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readSource } from '#agent/features/deploy/services/public/compose/read-source.ts';
import { matchContainers, volumesToCopy } from './docker-project.ts';

const COMPOSE = `services:
  web: {image: 'shop:1', volumes: [./site:/site, /mnt/films:/films], depends_on: [db]}
  db: {image: 'shop:1', volumes: [db:/db]}
volumes: {db: {}}`;
const { app } = readSource('shop', { files: { 'compose.yaml': COMPOSE } }, []);

const bind = (Source, Destination) => ({ Type: 'bind', Source, Destination });
const volume = (name, Destination) => ({ Type: 'volume', Source: `/docker/${name}/_data`, Destination });
const container = (service, Mounts, project = 'shop', image = 'shop:1') => ({
  Id: service,
  Name: `/${service}`,
  Image: 'sha256:1',
  State: { Running: true },
  Config: { Image: image, Labels: { 'com.docker.compose.project': project, 'com.docker.compose.service': service } },
  Mounts,
});
const site = bind('/app/site', '/site');
const films = bind('/mnt/films', '/films');
const web = container('web', [site, films, volume('a'.repeat(64), '/cache')]);
const db = container('db', [volume('db', '/db')]);

test('finds the containers in the order of their start', () => {
  const all = [web, db, container('player', [films], 'other')];
  expect(matchContainers(app, 'shop', all).map(({ Id }) => Id)).toEqual(['db', 'web']);
});

test.each([
  ['no container db', [web]],
  ['in its image', [web, container('db', db.Mounts, 'shop', 'shop:0')]],
  ['two versions', [web, { ...db, Image: 'sha256:2' }]],
  ['in /site', [db, container('web', [bind('/elsewhere/site', '/site'), films])]],
  ['in /site', [db, container('web', [volume('site', '/site'), films])]],
  ['in /films', [db, container('web', [site, bind('/srv/films', '/films')])]],
  ['in /db', [web, container('db', [])]],
  ['in /more', [web, container('db', [...db.Mounts, volume('more', '/more')])]],
  ['worker would stay behind', [web, db, container('worker', [])]],
  ['reader would stay behind', [web, db, container('reader', db.Mounts, 'other')]],
])('refuses a project that would start with other data: %s', (text, all) => {
  expect(() => matchContainers(app, 'shop', all)).toThrow(text);
});

test('refuses a volume that Docker would unmount before it is copied', async () => {
  const folder = mkdtempSync(`${tmpdir()}/docker-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(`${folder}/docker`, '#!/bin/sh\necho local nfs', { mode: 0o755 });
  vi.stubEnv('PATH', folder);
  const Mounts = [{ Type: 'volume', Source: folder, Destination: '/db' }];
  await expect(volumesToCopy(app, [{ container: 'db', Mounts }])).rejects.toThrow('no plain folder');
});
