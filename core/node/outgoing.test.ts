import { execFile, execFileSync } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { connectFirst, sendOutgoing } from './outgoing.ts';
import { proxyFor } from './proxy-variables.ts';

afterEach(() => void vi.useRealTimers().unstubAllEnvs());

/** Each address connects, or fails with a code, after its delay. */
function race(outcomes) {
  vi.useFakeTimers();
  const destroyed = [];
  const open = (address) => {
    const socket = Object.assign(new EventEmitter(), { address, destroy: () => destroyed.push(address) });
    const [delayMs, code] = outcomes[address];
    setTimeout(
      () =>
        code === undefined ? socket.emit('connect') : socket.emit('error', Object.assign(new Error(code), { code })),
      delayMs,
    );
    return socket;
  };
  const result = connectFirst(Object.keys(outcomes), open).then(
    ({ address }) => ({ address, destroyed }),
    ({ code }) => code,
  );
  return vi.runAllTimersAsync().then(() => result);
}

async function listening(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return server.address().port;
}

const get = (url) => sendOutgoing(new URL(url), { method: 'GET', signal: AbortSignal.timeout(20_000) }).then(text);

test('a slow address is not given up for one that fails', async () => {
  expect(await race({ four: [3000], six: [0, 'ENETUNREACH'] })).toMatchObject({ address: 'four' });
});

test('a silent address does not hold up the next, and is closed', async () => {
  expect(await race({ six: [60_000, 'ETIMEDOUT'], four: [10] })).toEqual({ address: 'four', destroyed: ['six'] });
});

test('a missing route is not reported as the cause', async () => {
  expect(await race({ six: [0, 'ENETUNREACH'], four: [400, 'ECONNREFUSED'] })).toBe('ECONNREFUSED');
});

function certificateFiles() {
  const folder = mkdtempSync(join(tmpdir(), 'outgoing-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const key = join(folder, 'key');
  const cert = join(folder, 'cert');
  const options = 'req -x509 -newkey ed25519 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost'.split(
    ' ',
  );
  execFileSync('openssl', [...options, '-keyout', key, '-out', cert], { stdio: 'ignore' });
  return { key, cert };
}

test('a certificate that the machine trusts is accepted, for its own name only', async () => {
  const { key, cert } = certificateFiles();
  const port = await listening(
    createTlsServer({ key: readFileSync(key), cert: readFileSync(cert) }, ({ headers }, response) =>
      response.end(headers.host),
    ),
  );
  const script = `import { sendOutgoing } from '${import.meta.dirname}/outgoing.ts';
    for (const host of ['localhost', '127.0.0.1'])
      console.log(await sendOutgoing(new URL('https://' + host + ':${port}'), { method: 'GET', signal: AbortSignal.timeout(20000) }).then((r) => r.resume().statusCode, (e) => e.code));`;
  const child = execFile(process.execPath, ['--input-type=module', '-e', script], { env: { SSL_CERT_FILE: cert } });
  expect(await text(child.stdout)).toBe('200\nERR_TLS_CERT_ALTNAME_INVALID\n');
  await expect(get(`https://localhost:${port}`)).rejects.toThrow('self-signed');
});

test('a server whose handshake arrives before the request is sent is not taken for a broken one', async () => {
  const { key, cert } = certificateFiles();
  const serve = `const { readFileSync } = require('node:fs');
    const options = { key: readFileSync('${key}'), cert: readFileSync('${cert}') };
    const server = require('node:https').createServer(options, (_, response) => response.end('ok'));
    server.listen(0, '127.0.0.1', () => console.log(server.address().port));`;
  const server = execFile(process.execPath, ['-e', serve]);
  onTestFinished(() => void server.kill());
  const [port] = await once(server.stdout, 'data');
  // A request reads its headers after the handshake has begun, so this getter gives the server time to answer.
  const headers = {
    get accept() {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
      return '*/*';
    },
  };
  const request = { method: 'GET', headers, ca: readFileSync(cert, 'utf8'), signal: AbortSignal.timeout(20_000) };
  expect(await text(await sendOutgoing(new URL(`https://localhost:${Number(port)}`), request))).toBe('ok');
});

test('a server that falls silent fails the request, before or in its response', async () => {
  const port = await listening(createServer(({ url }, response) => url === '/half' && response.write('half')));
  for (const path of ['', 'half']) {
    const sent = sendOutgoing(new URL(`http://127.0.0.1:${port}/${path}`), {
      method: 'GET',
      signal: AbortSignal.timeout(20_000),
      idleMs: 200,
    });
    await expect(sent.then(text)).rejects.toThrow('no response');
  }
});

test('a large HTTPS response arrives whole, and a reset, silence or an abort fails it', async () => {
  const { key, cert } = certificateFiles();
  const body = 'x'.repeat(20_000_000);
  const server = createTlsServer({ key: readFileSync(key), cert: readFileSync(cert) }, ({ url }, response) =>
    url === '/whole' ? response.end(body) : response.write('half'),
  );
  const connections = [];
  server.on('connection', (socket) => connections.push(socket));
  const port = await listening(server);
  const send = (path, options = {}) =>
    sendOutgoing(new URL(`https://localhost:${port}/${path}`), {
      method: 'GET',
      ca: readFileSync(cert, 'utf8'),
      signal: AbortSignal.timeout(20_000),
      ...options,
    });
  expect((await text(await send('whole'))).length).toBe(body.length);
  const reset = await send('half');
  connections.at(-1).resetAndDestroy();
  await expect(text(reset)).rejects.toMatchObject({ code: 'ECONNRESET' });
  await expect(send('half', { idleMs: 500 }).then(text)).rejects.toThrow('no response');
  const controller = new AbortController();
  const aborted = await send('half', { signal: controller.signal });
  controller.abort();
  await expect(text(aborted)).rejects.toThrow('aborted');
  await expect.poll(() => connections.filter((socket) => !socket.destroyed)).toEqual([]);
});

test('the proxy variables are read as curl reads them', () => {
  const variables = {
    ALL_PROXY: 'proxy:3128',
    HTTP_PROXY: 'http://ignored',
    no_proxy: 'home.arpa, .lan,192.168.0.0/16,fd00::/8,10.0.0.1,10.0.0.0/99',
  };
  const proxied = ['ntfy.sh', 'nothome.arpa', 'plan', '10.0.0.2', '2001:db8::1'];
  const direct = ['home.arpa', 'nas.home.arpa', 'nas.lan.', '192.168.1.9', 'fd00::1', '10.0.0.1'];
  expect([...proxied, ...direct].filter((host) => proxyFor(host, false, variables) === 'http://proxy:3128/')).toEqual(
    proxied,
  );
  expect(() => proxyFor('ntfy.sh', true, { https_proxy: 'socks5://me:secret@proxy' })).toThrow(
    /^https_proxy must name an http/,
  );
});

test('the proxy variables apply, except to this machine', async () => {
  const port = await listening(createServer(({ url }, response) => response.end(url)));
  for (const name of ['no_proxy', 'NO_PROXY']) vi.stubEnv(name, '');
  vi.stubEnv('http_proxy', `http://127.0.0.1:${port}`);
  expect(await get('http://receiver.test/hook')).toBe('http://receiver.test/hook');
  expect(await get(`http://127.0.0.1:${port}/hook`)).toBe('/hook');
});

test.each([
  [undefined, 'roboNet'],
  [{ 'user-agent': 'own' }, 'own'],
])('a request with the headers %j names the user agent %s', async (headers, agent) => {
  const port = await listening(
    createServer((request, response) => response.end(request.headersDistinct['user-agent'].join())),
  );
  const options = { method: 'GET', headers, signal: new AbortController().signal };
  expect(await text(await sendOutgoing(new URL(`http://127.0.0.1:${port}`), options))).toBe(agent);
});
