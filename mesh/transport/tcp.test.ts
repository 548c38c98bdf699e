import { connect } from 'node:net';
import { expect, it, vi } from 'vitest';
import { createTcpTransport } from './tcp.ts';

it('a connection whose bytes are slow to process yields to the event loop, and loses none', async () => {
  const sent = 2_000_000;
  let received = 0;
  let chunksThisTurn = 0;
  let chunksPerTurnMax = 0;
  const listener = await createTcpTransport().listen({ host: '127.0.0.1', port: 0 }, (connection) =>
    connection.listen({
      bytes: (chunk) => {
        received += chunk.length;
        chunksThisTurn += 1;
        chunksPerTurnMax = Math.max(chunksPerTurnMax, chunksThisTurn);
        setImmediate(() => {
          chunksThisTurn = 0;
        });
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 12);
      },
      drained: () => undefined,
      closed: () => undefined,
    }),
  );
  connect(listener.address.port, '127.0.0.1').end(new Uint8Array(sent));
  await vi.waitFor(() => expect(received).toBe(sent), { timeout: 30_000 });
  expect(chunksPerTurnMax).toBe(1);
  await listener.close();
});
