import { expect, test } from 'vitest';
import { openPort, probePort } from './ports.ts';

test('a probe finds another program on a port, but not another probe', async () => {
  const server = await openPort({ protocol: 'tcp', host: '127.0.0.1', port: 0 });
  const binding = { protocol: 'tcp', host: '127.0.0.1', port: server.address().port };
  await expect(probePort(binding)).rejects.toThrow('another program uses');
  server.close();
  await expect(Promise.all([probePort(binding), probePort(binding)])).resolves.toHaveLength(2);
});
