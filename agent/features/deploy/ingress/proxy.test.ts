import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { HttpProxy } from './http-proxy.ts';
import { Networks } from './networks.ts';
import { Pool } from './pool.ts';
import { forwardTcp, forwardUdp } from './port-proxy.ts';
import { publicationOf } from './public/publication.ts';
import { Reachability } from './reachability.ts';

async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections?.());
  return server.address().port;
}

const poolOf = (backends, isLocal = true) =>
  new Pool(publicationOf('web', {}, true, backends), {
    hostOf: () => '127.0.0.1',
    nameOf: String,
    isLocal: () => isLocal,
  });

async function proxyFor(servers, isLocal) {
  const ports = await Promise.all(servers.map(listen));
  const pool = poolOf(
    ports.map((http, index) => ({ node: `n${index}`, http, state: 'healthy', detail: '' })),
    isLocal,
  );
  const proxy = new HttpProxy({ find: (host) => (host === 'web.local' ? { pool } : undefined) });
  onTestFinished(() => proxy.close());
  const port = await listen(createTcpServer({ allowHalfOpen: true }, (socket) => proxy.accept(socket)));
  const open = (options = {}) =>
    request({
      host: '127.0.0.1',
      port,
      agent: false,
      ...options,
      headers: { host: 'Web.local:80', ...options.headers },
    });
  const ask = async (options, body) => {
    const [response] = await once(open(options).end(body), 'response');
    return `${response.statusCode} ${await text(response)}`;
  };
  return { pool, port, open, ask };
}

test('an upload arrives whole, with forwarded headers that the client cannot choose', async () => {
  const backend = createServer(
    (got, response) => void text(got).then(({ length }) => response.end(JSON.stringify({ ...got.headers, length }))),
  );
  const { ask } = await proxyFor([backend]);
  const headers = { 'x-forwarded-for': '8.8.8.8', forwarded: 'for=8.8.8.8', 'transfer-encoding': 'chunked' };
  const seen = JSON.parse((await ask({ method: 'PUT', headers }, Buffer.alloc(20e6))).slice(4));
  expect(seen).toMatchObject({
    length: 20e6,
    host: 'Web.local:80',
    'x-forwarded-for': '127.0.0.1',
    'x-forwarded-proto': 'http',
  });
  expect(seen.forwarded).toBeUndefined();
  expect(await ask({ headers: { host: 'other.local' } })).toMatch(/^404/);
  expect(await (await proxyFor([createServer()], false)).ask()).toMatch(/^403/);
});

test('a GET is repeated, and a POST only if no replica has received it', async () => {
  let posts = 0;
  const broken = createServer((got) => {
    posts += Number(got.method === 'POST');
    got.socket.destroy();
  });
  const working = () => createServer((got, response) => void text(got).then((body) => response.end(`ok${body}`)));
  const first = await proxyFor([working(), broken]);
  expect([await first.ask({ method: 'POST' }, '!'), posts]).toEqual([expect.stringMatching(/^502/), 1]);
  for (let count = 0; count < 4; count += 1) expect(await first.ask()).toBe('200 ok');
  const alive = working();
  const closed = working();
  const second = await proxyFor([alive, closed]);
  closed.close();
  expect(await second.ask({ method: 'POST' }, '!')).toBe('200 ok!');
  alive.close();
  expect(await second.ask()).toMatch(/^503 service web has no healthy replica \(n0: connect ECONNREFUSED/);
});

test('a GET that waits for a node without power moves on once that node is down', async () => {
  const silent = createServer();
  const { ask, pool } = await proxyFor([createServer((_, response) => response.end('ok')), silent]);
  const answer = ask();
  await once(silent, 'request');
  pool.abortWhere((node) => node === 'n1');
  expect(await answer).toBe('200 ok');
});

test('a healthy replica that refuses the proxy is reported after two checks, until it accepts', async () => {
  const backend = createServer();
  const { ask, pool } = await proxyFor([backend]);
  const reachability = new Reachability({ hostOf: () => '127.0.0.1', nameOf: String });
  const check = () => reachability.check([pool]).then(() => reachability.failureOf('web'));
  expect(await check()).toBeUndefined();
  backend.close();
  expect(await ask()).toMatch(/^503/);
  expect([await check(), await check()]).toEqual([
    undefined,
    expect.stringMatching(/^n0, port \d+: connection refused$/),
  ]);
  pool.update({
    ...pool.publication,
    backends: [{ node: 'n0', state: 'healthy', http: await listen(createServer()) }],
  });
  expect(await check()).toBeUndefined();
});

test('a response streams, and a drain waits for it while new requests go elsewhere', async () => {
  const streaming = createServer((_, response) => response.write('first'));
  const { open, ask, pool } = await proxyFor([createServer((_, response) => response.end('other')), streaming]);
  const [[, held], [response]] = await Promise.all([once(streaming, 'request'), once(open().end(), 'response')]);
  expect(String(await once(response, 'data'))).toBe('first');
  let isDrained = false;
  const drain = pool.drain('n1').then(() => {
    isDrained = true;
  });
  expect([await ask(), await ask(), isDrained]).toEqual(['200 other', '200 other', false]);
  held.end();
  await drain;
  expect(pool.isIdle).toBe(true);
});

/** Answers each request with the text that `reply` gives for its path. A text that ends in `<close>` closes the connection. */
function rawBackend(reply) {
  const server = createTcpServer((socket) => {
    server.connectionCount += 1;
    socket.on('error', () => undefined);
    socket.on('data', (bytes) => {
      const [answer, close] = reply(String(bytes).split(' ')[1]).split('<close>');
      socket[close === undefined ? 'write' : 'end'](answer);
    });
  });
  return Object.assign(server, { connectionCount: 0 });
}

const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok';
const MANY_HEADERS = Array.from({ length: 70 }, (_, index) => `Set-Cookie: c${index}=1\r\n`).join('');

test.each([
  ['a length', 'GET', OK, '200 ok', 1],
  [
    'chunks and a trailer',
    'GET',
    'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n1\r\nb\r\n0\r\nSum: 1\r\n\r\n',
    '200 ab',
    1,
  ],
  ['no length', 'GET', 'HTTP/1.0 200 OK\r\n\r\nall<close>', '200 all', 2],
  ['Connection: close', 'GET', OK.replace('\r\n', '\r\nConnection: close\r\n'), '200 ok', 2],
  ['a length but no body', 'HEAD', 'HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n', '200 ', 1],
  ['status 304 and a length', 'GET', 'HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n', '304 ', 1],
  [
    'interim responses',
    'GET',
    `HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n${OK}`,
    '200 ok',
    1,
  ],
  ['a second response', 'GET', OK + OK.replace('ok', 'no'), '200 ok', 2],
  ['the start of a second response', 'GET', `${OK}HTTP/1.1 500 `, '200 ok', 2],
  ['a body after HEAD', 'HEAD', OK, '200 ', 2],
  [
    'an upgrade that nobody asked for',
    'GET',
    'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n',
    /^502/,
    2,
  ],
  ['an invalid status', 'GET', OK.replace('200', '099'), /^502/, 1],
  ['two lengths', 'GET', OK.replace('\r\n', '\r\nContent-Length: 1\r\n'), /^503.*invalid response/, 2],
  ['too long a header', 'GET', OK.replace('\r\n', `\r\nA: ${'a'.repeat(70_000)}\r\n`), /^503.*invalid response/, 2],
  ['another protocol', 'GET', 'SSH-2.0-OpenSSH\r\n', /^503.*invalid response/, 2],
])('a response with %s does not disturb the next one', async (_, method, response, expected, connections) => {
  const backend = rawBackend((path) => (path === '/next' ? OK : response));
  const { ask, pool } = await proxyFor([backend]);
  expect(await ask({ method })).toMatch(expected);
  expect([await ask({ path: '/next' }), backend.connectionCount, pool.isIdle]).toEqual(['200 ok', connections, true]);
});

test('a GET keeps its end-to-end headers in both directions, and a truncated response fails', async () => {
  const echo = await proxyFor([createServer((got, response) => response.end(JSON.stringify(got.headers)))]);
  const headers = { connection: 'Private, Host', private: '1', x_real_ip: '8.8.8.8', cookie: 'a=1' };
  const forwarded = {
    'x-forwarded-for': '127.0.0.1',
    'x-real-ip': '127.0.0.1',
    'x-forwarded-proto': 'http',
    'x-forwarded-host': 'Web.local:80',
  };
  expect(JSON.parse((await echo.ask({ headers })).slice(4))).toEqual({
    host: 'Web.local:80',
    cookie: 'a=1',
    connection: 'keep-alive',
    ...forwarded,
  });
  const cut = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n<close>';
  const { open, ask } = await proxyFor([
    rawBackend((path) => (path === '/cut' ? cut : OK.replace('\r\n', `\r\n${MANY_HEADERS}`))),
  ]);
  for (let count = 0; count < 2; count += 1)
    expect((await once(open().end(), 'response'))[0].headers['set-cookie']).toHaveLength(70);
  await expect(ask({ path: '/cut' })).rejects.toThrow(/aborted|hang up/);
});

test('a client that closes its side after the request gets the answer', async () => {
  const { port } = await proxyFor([
    createServer((got, response) => void text(got).then((body) => response.end(`ok${body}`))),
  ]);
  const send = (method, rest) =>
    text(connect(port, '127.0.0.1').end(`${method} / HTTP/1.1\r\nHost: web.local\r\n${rest}`));
  expect(await send('GET', '\r\n')).toMatch(/\r\nok$/);
  expect(await send('POST', 'Content-Length: 1\r\n\r\n!')).toMatch(/\r\nok!$/);
});

test('control characters in a request reach no backend', async () => {
  const backend = rawBackend(() => OK);
  const { port } = await proxyFor([backend]);
  const sendRaw = (path, value) =>
    text(connect(port, '127.0.0.1').end(`GET ${path} HTTP/1.1\r\nHost: web.local\r\nA: ${value}\r\n\r\n`));
  for (const character of '\0\t\n\v\f\r\x1b\x7f')
    expect(await sendRaw(`/a${character}b`, 'a')).toMatch(/^HTTP\/1.1 400/);
  for (const character of '\0\n\v\f\r\x1b\x7f') expect(await sendRaw('/', `a${character}b`)).toMatch(/^HTTP\/1.1 400/);
  expect(backend.connectionCount).toBe(0);
});

test('a GET is repeated on the same replica if that closes an idle connection', async () => {
  let count = 0;
  const { ask, pool } = await proxyFor([
    rawBackend(() => {
      count += 1;
      return count === 2 ? '<close>' : OK;
    }),
  ]);
  expect([await ask(), await ask(), pool.failureCount]).toEqual(['200 ok', '200 ok', 0]);
});

test('downloads arrive whole at the speed of their clients, and end with them', async () => {
  const body = randomBytes(24e6);
  const sending = [];
  const { open, pool, port } = await proxyFor([createServer((_, response) => sending.push(response.end(body)))]);
  const [[slow], [fast]] = await Promise.all([once(open().end(), 'response'), once(open().end(), 'response')]);
  expect((await buffer(fast)).equals(body)).toBe(true);
  expect(pool.isIdle).toBe(false);
  expect((await buffer(slow)).equals(body)).toBe(true);
  const pipelining = connect(port, '127.0.0.1');
  pipelining.write('GET / HTTP/1.1\r\nHost: web.local\r\n\r\n'.repeat(2));
  await expect.poll(() => sending.length).toBe(4);
  pipelining.destroy();
  await expect.poll(() => pool.isIdle).toBe(true);
  expect(pool.failureCount).toBe(0);
});

const UPGRADE_WITH_BODY =
  'POST / HTTP/1.1\r\nHost: web.local\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 2\r\n\r\n';

test.each(['{}', '{'])('an upgrade passes on its body, if %j comes with its head, and then bytes', async (early) => {
  const backend = createServer().on('upgrade', (got, socket) => {
    socket.on('error', () => undefined);
    void text(got).then((body) => {
      socket.write(`HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n${body}`);
      socket.pipe(socket);
    });
  });
  const { port } = await proxyFor([backend]);
  const client = connect(port, '127.0.0.1');
  onTestFinished(() => void client.destroy());
  let answer = '';
  client.on('data', (bytes) => {
    answer += bytes;
  });
  client.write(UPGRADE_WITH_BODY + early);
  await once(backend, 'upgrade');
  client.write('{}'.slice(early.length));
  await expect.poll(() => answer).toMatch(/^HTTP\/1.1 101 [^]*\r\n\r\n\{\}$/);
  client.write('frame');
  await expect.poll(() => answer).toMatch(/\{\}frame$/);
});

test('a client that resets an upgrade before the end of its body ends only that connection', async () => {
  const backend = createTcpServer((socket) => socket.on('error', () => undefined).resume());
  const { port } = await proxyFor([backend]);
  const client = connect(port, '127.0.0.1');
  client.write(UPGRADE_WITH_BODY);
  const [forwarded] = await once(backend, 'connection');
  client.resetAndDestroy();
  await expect.poll(() => forwarded.destroyed).toBe(true);
});

test('a WebSocket upgrade carries bytes both ways', async () => {
  const backend = createServer().on('upgrade', (got, socket) => {
    socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${got.headers.upgrade}\r\n\r\n`);
    socket.pipe(socket);
  });
  const { open } = await proxyFor([backend]);
  const [response, socket] = await once(
    open({ headers: { connection: 'Upgrade', upgrade: 'websocket' } }).end(),
    'upgrade',
  );
  socket.write('frame');
  expect([response.headers.upgrade, String(await once(socket, 'data'))]).toEqual(['websocket', 'frame']);
  socket.destroy();
});

test('TCP keeps a half-closed connection, and UDP replies reach their client', async () => {
  const pool = poolOf([{ node: 'n', state: 'healthy' }]);
  const target = await listen(
    createTcpServer({ allowHalfOpen: true }, (socket) =>
      socket.resume().on('end', () => socket.end(`${socket.bytesRead} bytes`)),
    ),
  );
  const port = await listen(createTcpServer({ allowHalfOpen: true }, (socket) => forwardTcp(pool, target, socket)));
  expect(await text(connect(port, '127.0.0.1').end('question'))).toBe('8 bytes');

  const [backend, listener, client] = [0, 1, 2].map(() => createSocket('udp4').bind(0, '127.0.0.1'));
  onTestFinished(() => [backend, listener, client].forEach((socket) => socket.close()));
  await Promise.all([backend, listener, client].map((socket) => once(socket, 'listening')));
  backend.on('message', (message, from) => backend.send(`got ${message}`, from.port, from.address));
  forwardUdp(listener, () => [pool, backend.address().port]);
  client.send('query', listener.address().port, '127.0.0.1');
  expect(String((await once(client, 'message'))[0])).toBe('got query');
});

/** Sends and returns one character for each byte. */
async function exchangeBytes(port, message) {
  return (await buffer(connect(port, '127.0.0.1').end(message, 'latin1'))).toString('latin1');
}

const HIGH_BYTES = String.fromCharCode(...Array.from({ length: 128 }, (_, index) => 128 + index));
const UTF8_NAME = Buffer.from('Grüße 日本.pdf').toString('latin1');
const HIGH_FIELDS = [`Content-Disposition: attachment; filename="${UTF8_NAME}"\r\n`, `Note: ${HIGH_BYTES}\r\n`];
const FRAMINGS = {
  length: ['Content-Length: 2\r\n', 'ok'],
  chunks: ['Transfer-Encoding: chunked\r\n', '2\r\nok\r\n0\r\n\r\n'],
};

test.each(
  [
    ['GET', 'no body', '', ''],
    ['GET', 'an upgrade', 'Connection: Upgrade\r\nUpgrade: websocket\r\n', ''],
    ['POST', 'a length', ...FRAMINGS.length],
    ['POST', 'chunks', ...FRAMINGS.chunks],
  ].flatMap(([method, kind, ...sent]) => Object.keys(FRAMINGS).map((framing) => [method, kind, framing, ...sent])),
)('header bytes above 127 pass both ways: %s with %s, answered with %s', async (method, _, framing, field, body) => {
  const fields = HIGH_FIELDS.join('');
  const [answerField, answerBody] = FRAMINGS[framing];
  let received = '';
  const backend = createTcpServer((socket) =>
    socket.once('data', (bytes) => {
      received = bytes.toString('latin1');
      socket.write(`HTTP/1.1 200 ${UTF8_NAME}\r\n${answerField}${fields}\r\n`, 'latin1');
      // The proxy has another code path for a head that arrives before its body.
      setTimeout(() => socket.end(answerBody), 20);
    }),
  );
  const { port } = await proxyFor([backend]);
  const answer = await exchangeBytes(port, `${method} / HTTP/1.1\r\nHost: web.local\r\n${field}${fields}\r\n${body}`);
  expect(answer).toContain(`HTTP/1.1 200 ${UTF8_NAME}\r\n`);
  expect(answer).toContain('ok');
  for (const each of HIGH_FIELDS) {
    expect(received).toContain(each);
    expect(answer).toContain(each);
  }
});

test.each([
  ['GET', ''],
  ['POST', 'Content-Length: 0\r\n'],
  ['GET', 'Connection: Upgrade\r\nUpgrade: websocket\r\n'],
])('a %s with %j and an ambiguous host gets 400 and reaches no backend', async (method, field) => {
  const backend = rawBackend(() => `${OK}<close>`);
  const { port } = await proxyFor([backend]);
  const statusOf = async ([target, host]) =>
    (await exchangeBytes(port, `${method} ${target} HTTP/1.1\r\nHost: ${host}\r\n${field}\r\n`)).split(' ')[1];
  for (const ambiguous of [
    ['/', 'web.local\r\nhOST: other.local'],
    ['/', 'web.local\r\nHost: web.local'],
    ['/', 'web.local, other.local'],
    ['/', 'other.local@web.local'],
    ['http://other.local/', 'web.local'],
    ['http://web.local@other.local/', 'web.local'],
    ['http://web.local/', 'other.local'],
  ])
    expect(await statusOf(ambiguous), ambiguous.join(' ')).toBe('400');
  expect(backend.connectionCount).toBe(0);
  for (const clear of [
    ['HTTP://Web.local:80/a', 'web.local.'],
    ['/?next=http://other.local/', 'web.local\r\nNote: host'],
    ['*', 'web.local'],
  ])
    expect(await statusOf(clear), clear.join(' ')).toBe('200');
  expect(await statusOf(['/', '[::1]:80'])).toBe('404');
});

test("a node's own containers reach only its replica of a global service, and other clients any", async () => {
  const backends = [
    { node: 'own', state: 'failing', detail: 'a device is missing' },
    { node: 'other', state: 'healthy', detail: '' },
  ];
  const pool = new Pool(
    { ...publicationOf('lidar', {}, true, backends), staysOnNode: true },
    {
      hostOf: (node) => (node === 'own' ? '127.0.0.1' : '192.0.2.2'),
      nameOf: String,
      isOnThisNode: (client) => client === '10.89.0.2',
    },
  );
  const serve = (client) =>
    pool.serve(
      client,
      async () => null,
      () => false,
    );
  expect(await serve('10.89.0.2')).toBe('service lidar has no healthy replica (own: a device is missing)');
  expect(await serve('192.0.2.9')).toBeNull();
});

test("a client in the host's network does not reach a service that its node lacks", async () => {
  const backends = [{ node: 'other', state: 'healthy', detail: '' }];
  const networks = new Networks({ list: () => [{ aid: 'other', address: '192.0.2.2:7411' }] }, () => []);
  networks.refresh();
  const pool = new Pool({ ...publicationOf('lidar', {}, true, backends), refusesHostNetwork: true }, networks);
  expect(pool.pick('127.0.0.1')).toBeUndefined();
  expect(pool.pick('192.0.2.9')?.node).toBe('other');
});
