import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { createServer as createSecureServer, get as getSecure } from 'node:https';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { listen, published, startWebServer } from '#test/kit/web-server.ts';
import { Networks } from './networks.ts';
import { Pool } from './pool.ts';
import { ResponseParser } from './response-parser.ts';

const saying = (word) => listen(createServer((_, response) => response.end(word)));

async function start(...settings) {
  const web = await startWebServer(...settings);
  onTestFinished(web.close);
  const ask = async (url, { headers, ca = web.ca } = {}) => {
    const { protocol, host, pathname: path } = new URL(url);
    const options = { host: '127.0.0.1', path, agent: false, ca, headers: { host, ...headers } };
    const request =
      protocol === 'http:' ? get({ ...options, port: web.http }) : getSecure({ ...options, port: web.https });
    const [response] = await once(request, 'response');
    const body = await text(response);
    return response.headers.location ?? (response.statusCode === 200 ? body : response.statusCode);
  };
  const stream = (headers) => {
    const session = connectHttp2(`https://127.0.0.1:${web.https}`, { ca: web.ca, servername: 'web.local' });
    onTestFinished(() => session.destroy());
    return session.request({ ':authority': 'web.local', ...headers }).on('error', () => undefined);
  };
  return { ...web, ask, stream };
}

test.each([
  [{ kind: 'local' }, {}, '*/*', true],
  [{ kind: 'local' }, { redirect: false }, 'text/html', false],
  [{ kind: 'local', isInternal: true }, {}, '*/*', false],
  [{ kind: 'local', mayBeContainer: true }, {}, '*/*', false],
  [{ kind: 'local', mayBeContainer: true }, {}, 'text/html', true],
  [{ kind: 'domain', isInternal: true }, {}, '*/*', true],
  [{ kind: 'own' }, {}, '*/*', false],
  [{ kind: 'own' }, {}, 'text/html', true],
  [{ kind: 'own' }, { redirect: true }, '*/*', true],
])('with %j, %j and Accept %s, HTTP redirects: %s', async (options, spec, accept, redirects) => {
  const { ask } = await start([published('web', await saying('web'), spec)], ['web.local'], options);
  expect(await ask('http://web.local//a', { headers: { accept } })).toBe(redirects ? 'https://web.local//a' : 'web');
  expect(await ask('http://web.internal/')).toBe('web');
});

test("a page in the host's network gets no request from loopback", () => {
  const networks = new Networks({ list: () => [{ aid: 'n', self: true }] }, () => []);
  networks.refresh();
  networks.lans = [{ address: '192.0.2.1' }];
  const backends = [{ node: 'n', state: 'healthy', avoidsLoopback: true }];
  expect(new Pool({ allow: [], backends }, networks).pick('192.0.2.9').host).toBe('192.0.2.1');
});

test('clients refuse a public name from the local authority', async () => {
  const { ask } = await start([], ['bank.example']);
  await expect(ask('https://bank.example/')).rejects.toThrow('permitted subtree violation');
});

test('an app without X-Forwarded-For does not get that of the client either', async () => {
  const port = await listen(
    createServer(({ headers }, response) =>
      response.end(`${headers['x-forwarded-for']} ${headers['x-forwarded-proto']}`),
    ),
  );
  const { ask } = await start([published('web', port, { forwarded_for: false })], ['web.local']);
  expect(await ask('https://web.local/', { headers: { 'x-forwarded-for': '192.0.2.1' } })).toBe('undefined https');
});

test("an app with ports 80 and 443 gets unknown hosts, but no other app's and not the web page's", async () => {
  const own = await start([], ['other.local', 'home.local']);
  const tls = await listen(createSecureServer(own.pair, (_, response) => response.end('own TLS')));
  const plain = await saying('hole');
  const hole = published('hole', plain, {
    ports: [
      { port: 80, target: plain },
      { port: 443, target: tls },
    ],
  });
  const { ask, stream } = await start([hole, published('web', await saying('web'))], ['web.local']);
  expect(await ask('http://pi.hole/')).toBe('hole');
  expect(await ask('http://web.internal/')).toBe('web');
  expect(await ask('https://other.local/', own)).toBe('own TLS');
  expect(await text(stream())).toBe('web');
  expect(await ask('http://home.local/')).toBe(404);
  await expect(ask('https://home.local/', own)).rejects.toThrow('handshake failure');
});

test('an app whose port 80 only redirects is reached at its port 443', async () => {
  const { pair } = await start([], ['other.local']);
  const secure = createSecureServer(pair, (request, response) => {
    if (request.url === '/large') return void response.end('x'.repeat(60_000));
    response.write(request.socket.servername);
    request.pipe(response);
  }).on('upgrade', (_, socket) => socket.end('HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n'));
  const plain = createServer(({ url }, response) => {
    if (url === '/cookie') response.setHeader('Set-Cookie', 'a=b');
    response.writeHead(301, { Location: `https://web.local:443${url.replace('old', 'new')}` }).end();
  });
  const app = published('web', await listen(plain), { ports: [{ port: 443, target: await listen(secure) }] });
  const { ask, stream, https, ca } = await start([app], ['web.local']);
  expect(await ask('https://web.local/cookie')).toBe('https://web.local:443/cookie');
  expect(await ask('https://web.local/old')).toBe('https://web.local:443/new');
  expect(await ask('https://web.local/a')).toBe('web.local');
  for (let turn = 0; turn < 3; turn += 1) expect(await text(stream({ ':path': '/large' }))).toHaveLength(60_000);
  const body = Array.from({ length: 100_000 }, (_, index) => index).join();
  expect((await text(stream({ ':method': 'PUT' }).end(body))) === `web.local${body}`).toBe(true);
  const headers = { host: 'web.local', connection: 'Upgrade', upgrade: 'x' };
  const [, socket] = await once(getSecure({ host: '127.0.0.1', port: https, ca, headers }), 'upgrade');
  socket.destroy();
  secure.close().closeAllConnections();
  expect(await ask('https://web.local/a')).toBe(503);
  expect(await ask('https://web.local/old')).toBe('https://web.local:443/new');
  // After a 301, a client would repeat it without its body.
  const [response] = await once(stream({ ':method': 'POST', ':path': '/hook' }).end('x'), 'response');
  expect(response).toMatchObject({ ':status': 307, location: 'https://web.local/hook' });
  expect(await text(stream({ ':path': '/a' }))).toContain('redirects to HTTPS, but its port 443 fails');
});

test('the web page is served only over HTTPS, and only to local networks', async () => {
  const page = { name: 'home', handle: (_, response) => response.end('page') };
  const settings = [[{ ...published('home'), isPage: true, backends: [] }], ['home.local', 'web.local']];
  const { ask, stream } = await start(...settings, { page });
  expect([await ask('https://home.local/'), await ask('http://home.internal/')]).toEqual([
    'page',
    'https://home.internal/',
  ]);
  expect((await once(stream({ ':authority': 'home.local' }), 'response'))[0][':status']).toBe(421);
  expect(await (await start(...settings, { page, isLocal: false })).ask('https://home.local/')).toBe(403);
});

function startPage(apps = [], options = {}) {
  const page = { name: 'home', handle: (_, response) => response.end('page') };
  const ownHosts = { direct: 'page-1.local', addresses: ['127.0.0.1'], machine: ['attic.local'] };
  const secured = ['home.local', 'page-1.local', 'attic.local', '127.0.0.1'];
  const publications = [{ ...published('home'), isPage: true, backends: [] }, ...apps];
  return start(publications, secured, { page, ownHosts, scope: ['local', '127.0.0.0/8'], ...options });
}

test('every address of the page offers the certificate instead of a redirect, to local networks', async () => {
  const { ask } = await startPage();
  for (const host of ['home.local', 'robonet.local', 'attic.local', 'attic.lan', '127.0.0.1', '[::1]'])
    expect(await ask(`http://${host}/`), host).toContain('Download the certificate');
  expect(await ask('https://attic.local/')).toContain('Download the certificate');
  expect(await ask('http://other.local/')).toBe(404);
  const outside = await startPage([], { isLocal: false });
  expect([await outside.ask('http://127.0.0.1/'), await outside.ask('https://127.0.0.1/')]).toEqual([404, 403]);
});

test("an app with port 80 keeps a node's address over HTTP, and never gets it over HTTPS", async () => {
  const port = await saying('hole');
  const { ask } = await startPage([published('hole', port, { ports: [{ port: 80, target: port }] })]);
  expect(await ask('http://127.0.0.1/')).toBe('hole');
  for (const host of ['127.0.0.1', 'page-1.local', 'home.local']) expect(await ask(`https://${host}/`)).toBe('page');
});

test('HTTP/2: a cancelled upload does not arrive as complete, and a second host is refused', async () => {
  const backend = createServer();
  const { stream, pools } = await start([published('web', await listen(backend))], ['web.local']);
  const upload = stream({ ':method': 'PUT' });
  upload.write('half');
  const [got] = await once(backend, 'request');
  upload.destroy(new Error('cancelled'));
  await expect(text(got)).rejects.toThrow('aborted');
  expect(pools[0].isIdle).toBe(true);
  expect((await once(stream({ host: 'other.local' }), 'response'))[0][':status']).toBe(400);
});

test('HTTP/2 cannot add to the request line', async () => {
  const backend = createServer().on('connection', () => expect.unreachable());
  const { stream } = await start([published('web', await listen(backend))], ['web.local']);
  for (const headers of [{ ':path': '/a HTTP/1.1\r\nA: b' }, { ':path': '/a b' }, { ':method': 'GET /a' }])
    expect((await once(stream(headers), 'error'))[0].message).toContain('PROTOCOL_ERROR');
});

test('a request behind a declined upgrade reaches no backend', async () => {
  const paths = [];
  const port = await listen(createServer(({ url }, response) => response.end(String(paths.push(url)))));
  const { http } = await start([published('web', port)], ['other.local']);
  const client = connect(http, '127.0.0.1');
  client.write(
    'POST /a HTTP/1.1\r\nHost: web.local\r\nConnection: Upgrade\r\nUpgrade: x\r\nContent-Length: 1\r\n\r\n!GET /b HTTP/1.1\r\nHost: b\r\n\r\n',
  );
  expect(await text(client)).toMatch(/^HTTP\/1.1 200/);
  expect(paths).toEqual(['/a']);
});

test('a chunked response is read whole, however it is split', async () => {
  const chunks = fc.array(fc.string({ unit: 'binary-ascii', minLength: 1, maxLength: 40 }));
  const property = fc.property(chunks, fc.integer({ min: 1, max: 90 }), (parts, size) => {
    const framed = parts.map((part) => `${part.length.toString(16)}\r\n${part}\r\n`).join('');
    const bytes = Buffer.from(`HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n${framed}0\r\nSum: 1\r\n\r\n`);
    const parser = new ResponseParser(1_024);
    parser.expect('GET');
    const read = [];
    for (let at = 0; at < bytes.length; at += size) read.push(parser.read(bytes.subarray(at, at + size)));
    expect(read.map(({ body = '' }) => body).join('')).toBe(parts.join(''));
    expect(read.filter(({ isLast }) => isLast)).toMatchObject([{ trailers: ['Sum', '1'] }]);
  });
  await fc.assert(property, { seed: 1 });
});

test('a shared address leads to the app with a web page, and an unknown host at that address gets no 404', async () => {
  const broker = { ...published('broker', await saying('broker'), { address: '127.0.0.1' }), hasHttp: false };
  const { ask } = await start([broker, published('web', await saying('web'), { address: '127.0.0.1' })], []);
  expect([await ask('http://127.0.0.1/'), await ask('http://wiki.home.test/')]).toEqual(['web', 503]);
});

test('the floating address of an app with its own port 80 gets no 404 from another node', async () => {
  const proxy = { ...published('proxy', await saying('proxy'), { address: '10.0.0.53' }), hasHttp: false };
  const { ask } = await start([proxy], []);
  expect(await ask('http://10.0.0.53/')).toBe(503);
});
