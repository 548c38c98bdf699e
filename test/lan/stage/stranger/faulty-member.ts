/** A member that calls methods that do not exist. Arguments: state directory, address of a member. Standard input: a token, then `start` or `stop`. */
import { createInterface } from 'node:readline';
import { noBinding } from '#agent/features/hardware/binding/soft-binding.ts';
import { createMeshNode } from '#mesh/driver/create-mesh-node.ts';

const [stateDirectory = '', peer = ''] = process.argv.slice(2);
const node = createMeshNode({ stateDirectory, name: 'shed', port: 7411, binding: noBinding });
await node.start();

function callUnknownMethods(): void {
  for (const { aid } of node.status().nodes.filter(({ self }) => !self))
    for (let at = 0; at < 30; at += 1) node.request(aid, `guess.${at}`, new Uint8Array(0), 5_000).catch(() => undefined);
}

let timer: NodeJS.Timeout | undefined;
for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'start') timer = setInterval(callUnknownMethods, 1_000);
  else if (line === 'stop') clearInterval(timer);
  else await node.join({ mode: 'token', token: line, peers: [peer] });
}
await node.stop();
