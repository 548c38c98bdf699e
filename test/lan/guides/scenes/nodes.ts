/** The guides to watching, changing and protecting nodes. */
import { readFileSync } from 'node:fs';
import { startReceiver } from '../../stage/monitoring.ts';
import { startRouter } from '../../stage/router.ts';
import { REPOSITORY } from '../../stage/sample-package.ts';
import { NODES } from '../default-mesh.ts';
import {
  addOperator,
  bootAgain,
  composeFile,
  deployApp,
  installMinisign,
  onEachNode,
  waitingRequest,
} from '../preconditions.ts';
import type { Scenes } from '../scene.ts';

const WIRED = 'images/common/files/etc/systemd/network/20-wired.network';
const NEEDS_RADIO = { needsHardware: 'a Wi-Fi radio' };

export const nodes: Scenes = {
  approvals: {
    placeholders: { '3fa9c2d1': (reader) => waitingRequest(reader) },
  },

  'managing-nodes': {
    placeholders: { nginx: 'ssh', rover: 'shed' },
    async prepare(reader) {
      await reader.admin('robonet node label kitchen room=kitchen --yes');
      await reader.root('attic', REPOSITORY);
    },
    examples: {
      shutdown: { after: (reader) => bootAgain(reader, 'shed') },
      'node drain shed$': { prints: /shed is safe to unplug\./ },
    },
  },

  monitoring: {
    files: { 'alerts.yaml': /^receivers:/ },
    placeholders: {
      'https://ntfy.sh': (reader) => `http://${reader.host('laptop').address}:8080`,
      // The lab has no power supply that could fail, so the guide's own rule fires instead.
      'cpu > 90': 'cpu >= 0',
      'for: 10m': 'for: 1s',
      'under-voltage': 'busy',
      '3fa85f64': (reader) => reader.run('robonet run --quiet --detach -- true'),
    },
    prepare: (reader) => reader.cleanUp.defer(startReceiver(reader.host('laptop')).stop),
    examples: {
      'robonet top': { until: /3 of 3 nodes answer/ },
      'alerts acknowledge': { before: (reader) => reader.until('robonet alerts | grep "busy.*firing"') },
    },
  },

  network: {
    hosts: () => [{ name: 'router' }],
    placeholders: { '192.168.1.20': '10.77.0.50' },
    async prepare(reader) {
      reader.cleanUp.defer(await startRouter(reader.host('router')));
      // The lab's cards are veths.
      const wired = readFileSync(WIRED, 'utf8').replace('Kind=!*', 'Name=eth0');
      await onEachNode(
        reader,
        `echo '${wired}' >/etc/systemd/network/20-wired.network; systemctl enable --now systemd-networkd`,
      );
      // The nodes get new addresses from the router, and must link again.
      for (const node of NODES)
        await reader.until(`test "$(robonet node network | grep -c '(DHCP)')" = ${NODES.length}`, node);
    },
    examples: {
      'add-wifi': NEEDS_RADIO,
      'remove-wifi': NEEDS_RADIO,
      'time set': { needsHardware: "a clock of the node's own; all lab hosts share one" },
    },
  },

  operations: {
    placeholders: {
      '3f9a': async (reader) =>
        /^(\w{4})\w* .*retire|^(\w{4})/m
          .exec((await reader.admin('robonet operations')).split('\n').slice(1).join('\n'))![0]
          .slice(0, 4),
    },
    prepare: (reader) => deployApp(reader, 'wiki'),
    examples: {
      cancel: {
        // A deployment with a password waits for its approval.
        async before(reader) {
          const node = reader.host('kitchen');
          await reader.write(
            'vault/compose.yaml',
            composeFile({ port: 8081 }).replace('"restart"', '"env_file":".env","restart"'),
            node,
          );
          await reader.write('vault/.env', 'PASSWORD=changeme1\n', node);
          await waitingRequest(reader, 'robonet app up vault --yes', node);
        },
      },
    },
  },

  sentinel: {
    prepare: (reader) => reader.type('robonet kv put garden/pump on', { on: 'shed' }),
  },

  upgrading: {
    prepare: installMinisign,
    examples: {
      'update start': { testedBy: 'test/lan/release.test.ts' },
      'update follow': { needsInternet: 'the web address of a release' },
      '--rollback': { testedBy: 'test/lan/update.test.ts' },
      'update --self': { testedBy: 'test/lan/robots.test.ts' },
      'update --file': { testedBy: 'test/lan/update.test.ts' },
      'file put release.pub': { before: (reader) => reader.run('minisign -G -W -p release.pub -s first.key') },
      'minisign -G': { before: (reader) => reader.run('rm release.pub') },
      'minisign -S': {
        before: (reader) => reader.run('mkdir dist; echo x | tee dist/robonet-linux-x64 >dist/robonet-linux-arm64'),
      },
    },
    placeholders: { '192.168.1.20': '10.77.0.11', '192.168.1.21': '10.77.0.12' },
  },

  'web-page': {
    prepare: (reader) => deployApp(reader, 'vault'),
    examples: {
      'ui pair': { until: /Scan the QR code/ },
      // No browser has scanned the code, so a key of that name stands for it.
      'operator revoke': { before: (reader) => addOperator(reader, 'hall-tablet', 'viewer') },
      'robonet ui$': { until: /http:\/\/\S+/ },
    },
  },
};
