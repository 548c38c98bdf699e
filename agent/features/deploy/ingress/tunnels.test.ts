/** The hop between two real agents. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { buffer, text } from 'node:stream/consumers';
import { createServer as createTlsServer } from 'node:tls';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { serveTunnel, Tunnel } from '#agent/platform/calls/tunnel.ts';
import { constrainedAuthority, issueCertificate } from '#agent/platform/http/certificate.ts';
import { Fault } from '#core/errors/fault.ts';
import { startAgents } from '#test/kit/agents.ts';
import { connectBackend } from './backend-tls.ts';
import { Directory } from './directory.ts';
import { HttpProxy } from './http-proxy.ts';
import { Pool } from './pool.ts';
import { forwardTcp } from './port-proxy.ts';
import { LOCAL_SCOPE } from './public/https.ts';
import { publicationOf } from './public/publication.ts';
import { Tunnels } from './tunnels.ts';

let mesh, platform, node;
beforeAll(async () => {
  mesh = await startAgents(['a', 'b']);
  platform = mesh.agents[0].platform('ingress');
  node = platform.members.find('b').aid;
});
afterAll(() => mesh.stop());

async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections?.());
  return server.address().port;
}

/** Publishes a server as a replica on b. The pool is that of a, which knows no address of b unless `host` is given. */
async function poolFor(server, host = '', tunnels = new Tunnels(platform)) {
  const http = await listen(server);
  const backend = { node, http, state: 'healthy', detail: '', isLoopbackOnly: host === '' };
  const publication = publicationOf('web', {}, true, [backend]);
  const spy = vi.spyOn(Directory.prototype, 'publications').mockReturnValue([publication]);
  vi.spyOn(Directory.prototype, 'candidates').mockReturnValue([]);
  onTestFinished(() => spy.mockRestore());
  const hops = { tunnelTo: (aid) => tunnels.to(aid), hasProxy: () => false };
  return { http, pool: new Pool(publication, { hops, hostOf: () => host, nameOf: String, isLocal: () => true }) };
}

async function proxyFor(pool, socketFields = {}) {
  const proxy = new HttpProxy({ find: () => ({ pool }) });
  onTestFinished(() => proxy.close());
  const port = await listen(createTcpServer((socket) => proxy.accept(Object.assign(socket, socketFields))));
  return async (method, body?) => {
    const sent = request({ host: '127.0.0.1', port, method, agent: false }).end(body);
    return (await once(sent, 'response'))[0];
  };
}

const echo = () => createServer((incoming, response) => incoming.pipe(response));

test('requests and large bodies reach another node through its agent', async () => {
  const ask = await proxyFor((await poolFor(echo())).pool);
  const body = randomBytes(3_000_000);
  expect((await buffer(await ask('POST', body))).equals(body)).toBe(true);
  for (const method of ['GET', 'GET']) expect((await ask(method)).resume().statusCode).toBe(200);
});

test('each direction of a forwarded connection ends by itself', async () => {
  const received = Promise.withResolvers();
  const server = createTcpServer({ allowHalfOpen: true }, (socket) => received.resolve(buffer(socket.end('bye'))));
  const { pool, http } = await poolFor(server);
  const port = await listen(createTcpServer({ allowHalfOpen: true }, (socket) => forwardTcp(pool, http, socket)));
  const client = connect({ host: '127.0.0.1', port, allowHalfOpen: true });
  await once(client.resume(), 'end');
  client.end(Buffer.alloc(1_000_000));
  expect(await received.promise).toHaveLength(1_000_000);
});

test('a node connects to no port that the name does not publish', async () => {
  await poolFor(echo());
  const port = await listen(echo());
  const [error] = await once(new Tunnels(platform).to(node)({ name: 'web', port }), 'error');
  expect(error.message).toContain('is not published');
});

test('a node without tunnels gets plain requests directly, and never one that arrived encrypted', async () => {
  const open = vi.fn(() => {
    throw new Fault('RN-MESH-173', 'its agent does not offer it');
  });
  const { pool } = await poolFor(echo(), 'localhost', new Tunnels({ members: platform.members, streams: { open } }));
  expect(await text(await (await proxyFor(pool))('POST', 'hello'))).toBe('hello');
  expect(await text(await (await proxyFor(pool, { encrypted: true }))('POST', 'hello'))).toContain('no encrypted');
  expect(open).toHaveBeenCalledOnce();
});

test("without a tunnel, a request goes only to a proxy with the mesh's certificate for its host", async () => {
  const own = constrainedAuthority(LOCAL_SCOPE);
  const foreign = constrainedAuthority(LOCAL_SCOPE);
  const issue = ({ cert, key }, host) => issueCertificate(`${cert}\n${key}`, [host], Date.now());
  const send = async (pair, ca) => {
    const server = createTlsServer(pair, (socket) => socket.on('error', () => undefined).pipe(socket));
    const target = { host: '127.0.0.1', http: await listen(server), serverName: 'web.local', ca };
    return text(connectBackend(target).end('password'));
  };
  const pair = issue(own, 'web.local');
  expect(await send(pair, own.cert)).toBe('password');
  // A domain's chain has no root.
  expect(await send(pair, pair.cert)).toBe('password');
  await expect(send(issue(foreign, 'web.local'), own.cert)).rejects.toThrow('issuer certificate');
  await expect(send(issue(own, 'other.local'), own.cert)).rejects.toThrow('altnames');
});

test('a refused connection is an error before anything is sent', async () => {
  const server = createTcpServer();
  const port = await listen(server);
  await once(server.close(), 'close');
  const tunnel = new Tunnel((context) => serveTunnel(connect(port, '127.0.0.1'), context));
  await expect(once(tunnel, 'connect')).rejects.toThrow('ECONNREFUSED');
});
