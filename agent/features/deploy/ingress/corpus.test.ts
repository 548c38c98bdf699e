// One corpus directly, through Caddy and through the proxy. docs/internals/ingress.md explains the differences.
import { execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { freePort } from '#test/kit/sshd.ts';
import { listen, published, startWebServer } from '#test/kit/web-server.ts';

const CHUNKED = 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n';
const withField = (field) => `HTTP/1.1 200 OK\r\nContent-Type: a/b\r\nContent-Length: 2\r\n${field}\r\n\r\nok`;
const RESPONSES = {
  'a UTF-8 file name': withField('Content-Disposition: attachment; filename=日本-voilà'),
  'repeated cookies': withField('Set-Cookie: a=1\r\nSet-Cookie: b=2'),
  'a repeated field': withField('X-Content-Type-Options: nosniff\r\nX-Content-Type-Options: nosniff'),
  'a repeated length': withField('Content-Length: 2'),
  'an empty field': withField('Note:'),
  'a long field': withField(`Note: ${'a'.repeat(30_000)}`),
  'a folded field': withField('Note: a\r\n b'),
  'a hop-by-hop field': withField('Connection: Note\r\nNote: a'),
  'bare line feeds': 'HTTP/1.0 200 OK\nContent-Type: a/b\n\nok',
  'no reason and no type': 'HTTP/1.1 299\r\nContent-Length: 2\r\n\r\nok',
  'chunk extensions': `${CHUNKED}Content-Type: a/b\r\n\r\n00A;a="b"\r\n0123456789\r\n0;c\r\n\r\n`,
  'chunks and a length': `${CHUNKED}Content-Type: a/b\r\nContent-Length: 12\r\n\r\n2\r\nok\r\n0\r\n\r\n`,
  'an announced trailer': `${CHUNKED}Content-Type: a/b\r\nTrailer: Sum\r\n\r\n2\r\nok\r\n0\r\nSum: 1\r\n\r\n`,
  'an unannounced trailer': `${CHUNKED}Content-Type: a/b\r\n\r\n2\r\nok\r\n0\r\nSum: 1\r\n\r\n`,
  'early hints': `HTTP/1.1 103 Early Hints\r\nLink: </a>; rel=preload\r\n\r\n${withField('Note: a')}`,
  'no content': 'HTTP/1.1 204 No Content\r\n\r\n',
  'a truncated body': `${CHUNKED}\r\n2\r\nok\r\n`,
};

/** Backend, path and options for curl. */
const TRANSFERS = {
  ...Object.fromEntries(Object.keys(RESPONSES).map((name) => [name, ['raw', `/${encodeURIComponent(name)}`]])),
  'nginx: a file': ['nginx', '/file'],
  'nginx: HEAD': ['nginx', '/file', '-I', '-o', '/dev/null'],
  'nginx: a range': ['nginx', '/file', '-r', '5-99'],
  'nginx: two ranges': ['nginx', '/file', '-r', '0-9,-10'],
  'nginx: a range beyond the end': ['nginx', '/file', '-r', '9000000-'],
  'nginx: not modified': ['nginx', '/file', '-H', 'If-None-Match: *'],
  'nginx: gzip': ['nginx', '/file', '--compressed'],
  'nginx: an upload refused before its body': ['nginx', '/file', '-T', 'file', '-H', 'Expect: 100-continue'],
  'busybox: a range': ['busybox', '/file', '-r', '5-'],
  'busybox: not found': ['busybox', '/none'],
  'an unusual path': ['echo', '//a/../%2e%2F;b?c=%zz;d&e=|', '--path-as-is'],
  'an upload': ['echo', '/up', '-T', 'file', '-H', 'Expect: 100-continue'],
  'a chunked upload': ['echo', '/up', '-T', 'file', '-H', 'Transfer-Encoding: chunked', '-H', 'Expect:'],
  'a GET with a body': ['echo', '/', '-X', 'GET', '-d', 'a'],
  'a POST without a body': ['echo', '/', '-X', 'POST'],
  WebDAV: ['echo', '/', '-X', 'PROPFIND', '-H', 'Depth: 1', '-d', '<a/>'],
  'cookies and UTF-8': ['echo', '/', '-b', 'a=1; b=2', '-H', 'Note: voilà', '-H', 'Under_Score: 1'],
};

const UPGRADE = 'Host: echo.local\r\nConnection: keep-alive, Upgrade\r\nUpgrade:';
const CLOSE = 'Host: echo.local\r\nConnection: close\r\n';
/** Requests that curl cannot send. */
const REQUESTS = {
  'a request trailer': `PUT / HTTP/1.1\r\n${CLOSE}Transfer-Encoding: chunked\r\nTrailer: Sum\r\n\r\n1;a\r\nb\r\n0\r\nSum: 1\r\n\r\n`,
  'HTTP/1.0': 'GET / HTTP/1.0\r\nHost: echo.local\r\n\r\n',
  'an absolute target': `GET http://echo.local/a HTTP/1.1\r\n${CLOSE}\r\n`,
  'OPTIONS *': `OPTIONS * HTTP/1.1\r\n${CLOSE}\r\n`,
  pipelining: `POST /1 HTTP/1.1\r\nHost: echo.local\r\nContent-Length: 1\r\n\r\naGET /2 HTTP/1.1\r\n${CLOSE}\r\n`,
  'a WebSocket': `GET / HTTP/1.1\r\n${UPGRADE} websocket\r\n\r\n`,
  'an upgrade by POST': `POST / HTTP/1.1\r\n${UPGRADE} control\r\nContent-Length: 0\r\n\r\n`,
  'an upgrade with a body': `POST / HTTP/1.1\r\n${UPGRADE} tcp\r\nContent-Length: 2\r\n\r\n{}`,
  'an upgrade to h2c': `GET / HTTP/1.1\r\n${UPGRADE} h2c\r\nConnection: close\r\n\r\n`,
  'two hosts': `GET / HTTP/1.1\r\n${CLOSE}Host: other.local\r\n\r\n`,
};

/** Framing, and the fields that either proxy adds to every message. */
const IGNORED =
  /^(?:date|connection|keep-alive|transfer-encoding|content-length|via|x-forwarded-\w+|x-real-ip):|^server: Caddy/;
const sum = (bytes) => createHash('md5').update(bytes).digest('hex');
const folder = mkdtempSync(join(tmpdir(), 'corpus-'));
const children = [];
const ports = {};
let proxy;

function seenIn({ method, url, headers, trailers }, body) {
  const fields = Object.entries({ ...headers, ...trailers }).map(([name, value]) => `${name}: ${value}`);
  return [`${method} ${url} ${sum(body)}`, ...fields.filter((line) => !IGNORED.test(line))]
    .map((line) => `got ${line}\n`)
    .join('');
}

beforeAll(async () => {
  const echo = createServer(
    (got, response) =>
      void buffer(got).then((body) => response.setHeader('Content-Type', 'a/b').end(seenIn(got, body))),
  );
  echo.on('upgrade', (got, socket) => {
    const accept = (body) =>
      socket.end(
        `HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: ${got.headers.upgrade}\r\n\r\n${seenIn(got, body)}`,
      );
    void buffer(got).then(accept);
  });
  const raw = createTcpServer((socket) =>
    socket
      .on('error', () => undefined)
      .once('data', (bytes) => socket.end(RESPONSES[decodeURIComponent(String(bytes).split(' ')[1].slice(1))])),
  );
  Object.assign(ports, {
    echo: await listen(echo),
    raw: await listen(raw),
    nginx: await freePort(),
    busybox: await freePort(),
  });
  const backends = Object.entries(ports);
  proxy = await startWebServer(
    backends.map(([name, port]) => published(name, port, { redirect: false })),
    backends.map(([name]) => `${name}.local`),
  );
  ports.caddy = await freePort();
  const sites = backends.map(
    ([name, port]) => `http://${name}.local:${ports.caddy} {\nbind 127.0.0.1\nreverse_proxy 127.0.0.1:${port}\n}\n`,
  );
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((kind) => `${kind}_temp_path tmp;`)
    .join('');
  const files = {
    file: '0123456789'.repeat(150_000),
    'ca.pem': proxy.ca,
    Caddyfile: `{\nadmin off\nauto_https off\n}\n${sites.join('')}`,
    'nginx.conf': `daemon off; master_process off; pid pid; events {} http { access_log off; ${temporary} gzip on; gzip_types *; server { listen 127.0.0.1:${ports.nginx}; root .; } }`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const start = (program, ...words) =>
    children.push(
      spawn(program, words, { cwd: folder, stdio: 'ignore', env: { HOME: folder, PATH: '/usr/sbin:/usr/bin' } }),
    );
  start('caddy', 'run');
  start('nginx', '-p', folder, '-c', 'nginx.conf', '-e', 'stderr');
  start('busybox', 'httpd', '-f', '-p', `127.0.0.1:${ports.busybox}`);
  for (const name of ['nginx', 'busybox'])
    await vi.waitFor(async () => expect(await transfer([name, '/file'], ports.caddy)).toContain('status 200'), 30_000);
});

afterAll(() => {
  for (const child of children) child.kill('SIGKILL');
  proxy?.close();
  rmSync(folder, { recursive: true, force: true });
});

/** What the client and the backend saw, as lines. */
function transfer([backend, path, ...options], port, scheme = 'http') {
  const words = [
    '-sg',
    '-m',
    '20',
    '--noproxy',
    '*',
    '--expect100-timeout',
    '10',
    '--cacert',
    'ca.pem',
    '--connect-to',
    `::127.0.0.1:${port}`,
  ];
  const script = 'curl -D head "$@" && cat head >&2';
  return new Promise((resolve) => {
    execFile(
      'sh',
      ['-c', script, 'sh', ...words, ...options, `${scheme}://${backend}.local${path}`],
      { cwd: folder, maxBuffer: 1e7 },
      (error, body, head) => {
        const withoutBoundary = (text) => text.replaceAll(/0{15}\d{5}/g, '');
        const fields = withoutBoundary(head)
          .replaceAll('\r\n ', ' ')
          .split('\n')
          .map((line) =>
            line
              .trim()
              .replace(/^HTTP\S+ (\d+).*/, 'status $1')
              .replace(/^[^:]+/, (name) => name.toLowerCase()),
          );
        const content = backend === 'echo' ? body.split('\n') : [`body ${sum(withoutBoundary(body))}`];
        resolve(error ? ['failed'] : [...fields, ...content].filter((line) => line !== '' && !IGNORED.test(line)));
      },
    );
  });
}

async function exchange(request, port) {
  const socket = connect(port, '127.0.0.1');
  socket.setTimeout(10_000, () => socket.destroy()).write(request);
  const text = String(await buffer(socket).catch(() => 'got nothing'));
  return text.replaceAll(/HTTP\/1\.\d (\d+).*/g, 'status $1').match(/^(?:status|got) .*/gm);
}

test('the proxy changes only what it must', async () => {
  const changes = { caddy: {}, http1: {}, http2: {} };
  const compare = (path, name, direct, proxied) => {
    const lost = direct.filter((line) => !proxied.includes(line)).map((line) => `-${line}`);
    const added = proxied.filter((line) => !direct.includes(line)).map((line) => `+${line}`);
    if (lost.length + added.length > 0) changes[path][name] = [...lost, ...added].join(' | ');
  };
  for (const [name, each] of Object.entries(TRANSFERS)) {
    const direct = await transfer(each, ports[each[0]]);
    expect(direct.includes('failed'), name).toBe(name === 'a truncated body');
    compare('caddy', name, direct, await transfer(each, ports.caddy));
    compare('http1', name, direct, await transfer(each, proxy.http));
    compare('http2', name, direct, await transfer(each, proxy.https, 'https'));
  }
  for (const [name, request] of Object.entries(REQUESTS)) {
    const direct = await exchange(request, ports.echo);
    compare('caddy', name, direct, await exchange(request, ports.caddy));
    compare('http1', name, direct, await exchange(request, proxy.http));
  }
  if (process.env['ROBONET_SHOW_CHANGES'] !== undefined) process.stdout.write(JSON.stringify(changes, null, 2));
  expect(changes.http1).toEqual({
    'a hop-by-hop field': '-note: a',
    'an upgrade to h2c': '-status 101 | -got upgrade: h2c | +status 200',
    'two hosts': expect.stringContaining('+status 400'),
  });
  expect(changes.http2).toEqual({ 'a hop-by-hop field': '-note: a' });
  expect(changes.caddy).toMatchObject({ 'a hop-by-hop field': '-note: a', 'two hosts': changes.http1['two hosts'] });
});
