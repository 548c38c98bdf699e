/** Versions as release 0.2 computed them. If one changes, an upgrade restarts the services and apps like it. */
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { serviceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { versionOf } from '#agent/features/deploy/services/public/versions.ts';
import { readApp } from '#agent/features/deploy/services/public/compose/load.ts';

test.each([
  ['e7fc560ac1267afb3f4c24211426ca4c', { command: ['httpd'] }],
  [
    '3721b12dd955f6463a8a2f6003d60a9a',
    {
      command: ['httpd', '-f'],
      needs: 'arch=arm64',
      env: { A: '1' },
      secrets: { T: 'token' },
      port: 8080,
      health: '/',
      startPeriodMs: 5000,
      stopTimeoutMs: 2000,
      memoryBytes: 67108864,
      generation: 3,
    },
  ],
  [
    '8023a6a6c055755ddea11b23822f12f0',
    { containers: { web: { image: 'localhost/web:1', ports: [{ host: 8080, container: 80 }] } } },
  ],
])('a stored definition keeps the version %s', (version, definition) => {
  expect(versionOf(serviceSpec.parse(definition))).toBe(version);
});

test('the example app keeps its version', () => {
  const { app } = readApp({
    workingDirectory: resolve(import.meta.dirname, '../../../../docs/examples/feeds'),
    files: [],
    environment: { DB_PASSWORD: 'one', ADMIN_PASSWORD: 'two' },
    profiles: [],
    envFiles: [],
  });
  expect(versionOf(app.spec)).toBe('2fa7693a18470b62c1650d22f4143830');
});
