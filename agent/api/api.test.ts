import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { StatusAnswer } from '#agent/features/cluster/status/public/status-answer.ts';
import type { ApiHandlers } from '#agent/platform/contract/contract.ts';
import { Fault } from '#core/errors/fault.ts';
import type { EventRecord } from '#mesh/node/state/views.ts';
import { fakeAuthority, fakeRouter } from '#test/kit/fake-agent.ts';
import { createClient } from './client.ts';
import { BODY_BYTES_MAX } from './limits.ts';
import { serveApi } from './server.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'api-'));
});
afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

const refuse = (): never => {
  throw new Fault('RN-AGENT-019', "no node is called 'x'", { next: 'Look again.' });
};
const status = { state: 'unjoined', nodes: [] } as unknown as StatusAnswer;
const handlers: Partial<ApiHandlers> = {
  status: () => status,
  init: () => status,
  join: () => status,
  leave: () => status,
  invitations: () => [],
  'revoke-invitation': () => ({}),
  forget: refuse,
  log: () => [],
  'forget-next-key': () => ({}),
  identity: () => {
    throw new TypeError('a bug');
  },
  events: () => [],
  async *'objects.get'() {
    yield Buffer.from('first half');
    refuse();
  },
  ping: () => new Promise(() => undefined),
  tasks: () => [],
  'kv.put': refuse,
  'objects.put': refuse,
  'heal-report': () => ({ report: null }),
  doctor: () => ({ findings: [], tookMs: 0 }),
};

function event(code: string): EventRecord {
  return { at: 1, code, severity: 'info', text: code, aid: null, source: null, data: {} };
}

describe('the local API', () => {
  const listeners = new Set<(event: EventRecord) => void>();
  const events = {
    recentEvents: (limit: number) => [event('SECOND'), event('FIRST')].slice(0, limit),
    onEvent: (listener: (event: EventRecord) => void) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
  const serve = (path = join(folder, 'run', 'agent.sock')) =>
    serveApi({ path, route: fakeRouter(handlers), authority: fakeAuthority, events, onProblem: () => undefined }).then(
      (server) => ({ server, path }),
    );

  it('answers over a socket that only its owner and group may use, and removes it when closed', async () => {
    const { server, path } = await serve();
    expect(await createClient(path).call('status', {})).toEqual(status);
    expect(statSync(path).mode & 0o777).toBe(0o660);
    expect(statSync(join(folder, 'run')).mode & 0o777).toBe(0o750);
    await server.close();
    expect(existsSync(path)).toBe(false);
  });

  it('starts the writes that arrive together on several connections in the same tick', async () => {
    const path = join(folder, 'agent.sock');
    const steps = [];
    const put = ({ key }) => {
      steps.push('write');
      process.nextTick(() => steps.push('tick'));
      return { key, revision: 1 };
    };
    const route = fakeRouter({ 'kv.put': put });
    const server = await serveApi({ path, route, authority: fakeAuthority, events, onProblem: () => undefined });
    const sockets = [connect(path), connect(path)];
    const body = '{"key":"a","value":"b"}';
    const putOn = (socket) => {
      socket.write(`POST /v1/kv.put HTTP/1.1\r\nhost: agent\r\ncontent-length: ${body.length}\r\n\r\n${body}`);
      return once(socket, 'data');
    };
    for (const socket of sockets) await putOn(socket);
    expect(steps.splice(0)).toEqual(['write', 'tick', 'write', 'tick']);
    await Promise.all(sockets.map(putOn));
    expect(steps).toEqual(['write', 'write', 'tick', 'tick']);
    for (const socket of sockets) socket.destroy();
    await server.close();
  });

  it('carries a fault with code, text and next step to the command line', async () => {
    const { server, path } = await serve();
    await expect(createClient(path).call('forget', { node: 'x' })).rejects.toMatchObject({
      code: 'RN-AGENT-019',
      message: "no node is called 'x'",
      next: 'Look again.',
      exit: 65,
    });
    await server.close();
  });

  it('lets curl notice an error in the middle of a stream', async () => {
    const { server, path } = await serve();
    const curl = (...words) =>
      promisify(execFile)('curl', [
        '--unix-socket',
        path,
        '-d',
        '{"name":"a"}',
        'http://agent/v1/objects.get',
        ...words,
      ]);
    await expect(curl('-H', 'robonet-stream-errors: abort')).rejects.toMatchObject({ code: 18, stdout: 'first half' });
    expect((await curl('-H', 'robonet-stream-errors: abrot')).stdout).toContain('can only be');
    expect((await curl('--dump-header', '-')).stdout).toContain('robonet-error: ');
    await server.close();
  });

  it('answers 400 for input that a handler refuses, and 500 for a bug', async () => {
    const { server, path } = await serve();
    expect(await post(path, '/v1/kv.put', '{"key":"a","value":"b"}')).toMatchObject({
      status: 400,
      text: expect.stringContaining('RN-AGENT-019'),
    });
    expect((await post(path, '/v1/identity', '{}')).status).toBe(500);
    await server.close();
  });

  it('reports a bug in a handler as unexpected and goes on serving', async () => {
    const { server, path } = await serve();
    await expect(createClient(path).call('identity', {})).rejects.toMatchObject({ code: 'RN-CLI-002' });
    expect(await createClient(path).call('invitations', {})).toEqual([]);
    await server.close();
  });

  it.each([
    ['an unknown method', '/v1/reboot', '{}', 'the running agent does not support this request'],
    ['a prototype name', '/v1/constructor', '{}', 'does not support this request'],
    [
      'an unknown field',
      '/v1/init',
      '{"name":"x","admission":"open","trustProfile":"lab","force":true}',
      'unknown field force',
    ],
    [
      'a wrong value',
      '/v1/invite',
      '{"role":"king","uses":1,"expiresInMs":1000,"label":null}',
      'invalid role: expected one of member, voter, observer',
    ],
    ['a query string', '/v1/kv.put?dryRun=true', '{"key":"a","value":"b"}', 'no query string'],
    ['what is not JSON', '/v1/status', '{', 'not JSON'],
    ['what is not UTF-8', '/v1/kv.put', Buffer.from('{"key":"a","value":"\xe9"}', 'latin1'), 'not UTF-8'],
    ['an upload without its input', '/v1/objects.put', 'water at six', 'the header robonet-input is missing'],
    ['an oversized body', '/v1/status', `"${'x'.repeat(BODY_BYTES_MAX)}"`, 'larger than'],
  ])('%s is refused before it reaches the agent', async (_name, url, body, message) => {
    const { server, path } = await serve();
    const answer = await post(path, url, body);
    expect(answer.status).toBe(400);
    expect(answer.text).toContain(message);
    await server.close();
  });

  it('streams past and new events as one document per line, until the reader goes', async () => {
    const { server, path } = await serve();
    const seen: string[] = [];
    const ending = new AbortController();
    const following = createClient(path).follow(
      2,
      (record) => {
        seen.push(record.code);
        if (record.code === 'SECOND') for (const listener of listeners) listener(event('THIRD'));
        if (record.code === 'THIRD') ending.abort('interrupted');
      },
      ending.signal,
    );
    await expect(following).rejects.toMatchObject({ code: 'RN-CLI-003' });
    expect(seen).toEqual(['FIRST', 'SECOND', 'THIRD']);
    await server.close();
    await expect.poll(() => listeners.size).toBe(0);
  });

  it('takes over the socket of an agent that was killed, but not that of a live one', async () => {
    const path = join(folder, 'agent.sock');
    writeFileSync(path, '');
    const { server } = await serve(path);
    await expect(serve(path)).rejects.toMatchObject({ code: 'RN-AGENT-004' });
    expect(await createClient(path).call('status', {})).toEqual(status);
    await server.close();
  });
});

describe('a client', () => {
  it('says that the agent is not running, with exit 69', async () => {
    await expect(createClient(join(folder, 'none.sock')).call('status', {})).rejects.toMatchObject({
      code: 'RN-AGENT-001',
      exit: 69,
    });
  });

  it('does not wait for ever', async () => {
    const path = join(folder, 'mute.sock');
    const mute = createServer();
    await new Promise<void>((resolve) => mute.listen(path, resolve));
    await expect(createClient(path).call('status', {}, { timeoutMs: 50 })).rejects.toMatchObject({
      code: 'RN-AGENT-002',
      exit: 75,
    });
    mute.close();
  });

  it('says who may use the socket when it may not', async () => {
    if (process.getuid?.() === 0) return; // root may use everything
    const path = join(folder, 'closed.sock');
    writeFileSync(path, '');
    chmodSync(path, 0);
    await expect(createClient(path).call('status', {})).rejects.toMatchObject({ code: 'RN-AGENT-003' });
  });
});

function post(path: string, url: string, body: string | Buffer): Promise<{ status: number | undefined; text: string }> {
  return new Promise((resolve, reject) => {
    const sent = request({ socketPath: path, path: url, method: 'POST', agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk;
      });
      response.on('end', () => {
        resolve({ status: response.statusCode, text });
      });
    });
    sent.on('error', reject);
    sent.end(body);
  });
}
