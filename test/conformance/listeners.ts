/** What the listeners port and its sockets do, on Linux and in the simulator. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import type { ListenerCalls } from '#agent/platform/workloads/ports.ts';

const host = '127.0.0.1';

export const listenerCases: Record<string, (ports: ListenerCalls) => Promise<void>> = {
  async 'a probe finds another program on a port, but not another probe'(ports) {
    for (const protocol of ['tcp', 'udp'] as const) {
      const bound = await ports.open({ protocol, host, port: 0 });
      const binding = { protocol, host, port: bound.address().port };
      await assert.rejects(ports.probe(binding), /another program uses/);
      bound.close();
      await Promise.all([ports.probe(binding), ports.probe(binding)]);
    }
  },

  async 'a connection outlives its listener, whose port then refuses others'(ports) {
    const server = await ports.open({ protocol: 'tcp', host, port: 0 });
    const { port } = server.address();
    const client = connect({ host, port });
    const [accepted] = await once(server, 'connection');
    server.close();
    accepted.once('data', (request) => accepted.end(`${request} from ${accepted.remoteAddress}`));
    client.write('hello');
    assert.equal(await text(client), `hello from ${host}`);
    await assert.rejects(once(connect({ host, port }), 'connect'), { code: 'ECONNREFUSED' });
  },

  async 'a datagram names its sender'(ports) {
    const sender = await ports.open({ protocol: 'udp', host, port: 0 });
    const receiver = await ports.open({ protocol: 'udp', host, port: 0 });
    sender.send('hello', receiver.address().port, host);
    const [bytes, from] = await once(receiver, 'message');
    assert.deepEqual([String(bytes), from.address, from.port], ['hello', host, sender.address().port]);
    sender.close();
    receiver.close();
  },
};
