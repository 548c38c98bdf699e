import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { listenersOf } from './listening.ts';

test.each(['0.0.0.0', '::'])('the only socket of a network namespace is found, if it listens at %s', async (host) => {
  const serve = `require('node:net').createServer().listen(8080, '${host}', () => console.log('listening'))`;
  const server = spawn('unshare', ['--map-root-user', '--net', process.execPath, '-e', serve]);
  onTestFinished(() => void server.kill());
  await once(server.stdout, 'data');
  expect(listenersOf(String(server.pid))).toMatchObject([{ port: 8080, protocol: 'tcp', isLoopback: false }]);
});
