/** The guides that add machines to a mesh, or give them a new system. */
import { cpSync, readFileSync } from 'node:fs';
import { IMAGER_CARD, writeBootFolder } from '#test/kit/raspberry-pi-os.ts';
import { maintainerIn } from '#test/kit/release-folder.ts';
import { keys } from '../../lab/terminal.ts';
import { laptopPrograms, provisionProgram, robonetProgram } from '../../stage/programs.ts';
import { blankMachine, HOME, USER } from '../default-mesh.ts';
import {
  addOperator,
  copyExample,
  createRecoveryKey,
  cutPower,
  onEachNode,
  pushFeedsImages,
  replaceCard,
  waitingRequest,
} from '../preconditions.ts';
import type { Answer, Reader } from '../reader.ts';
import type { Scenes } from '../scene.ts';

const CARD = `/media/${USER}/bootfs`;
const CREATES_DEFAULT_MESH = 'test/lan/guides/default-mesh.ts';
/** Chooses the first machine of the list. */
const SCAN: readonly Answer[] = [
  [/◆ +Which machines should join[^◇]*◻[^◇]*└\s*$/, keys.space + keys.enter],
  [/◆ +Log in as which user[^◇]*└\s*$/, keys.enter],
];
const addressOf = (name: string) => (reader: Reader) => reader.host(name).address;

async function insertCard(reader: Reader, computer = reader.computer): Promise<void> {
  await computer.check(['rm', '-rf', CARD]);
  writeBootFolder(computer.path(CARD), IMAGER_CARD);
  await computer.check(['chown', '-R', USER, CARD]);
}

async function downloadRelease(reader: Reader): Promise<void> {
  const files = {
    [`robonet-linux-${process.arch}.gz`]: readFileSync(`${robonetProgram()}.gz`),
    [`provision-linux-${process.arch}`]: readFileSync(provisionProgram()),
  };
  await maintainerIn(reader.computer.path(HOME)).publish('0.0.1', { files });
}

export const joining: Scenes = {
  'getting-started': {
    createsMesh: true,
    placeholders: { '192.168.1.20': addressOf('attic'), '192.168.1.21': addressOf('shed') },
    async prepare(reader) {
      if (reader.seat === 'laptop') await downloadRelease(reader);
      await copyExample(reader, 'feeds', 'served/manual/docs/examples/feeds');
      await reader.run('cd served');
    },
    examples: {
      'install.sh': { on: 'laptop' },
      'init home': { on: 'laptop' },
      'provision ': { on: 'laptop' },
      '--scan': { answers: SCAN },
      '--found': { testedBy: CREATES_DEFAULT_MESH },
      'app up': {
        async before(reader) {
          await pushFeedsImages(reader);
          await reader.run('echo REGISTRY=localhost >>.env');
        },
        prints: /feeds: 1 of 1 replicas healthy on \S+\n +http:\/\/feeds\.local/,
      },
      'backup run': { before: createRecoveryKey },
      'backup drill': { prints: /feeds: ok/ },
      'ui pair': { until: /Scan the QR code/ },
    },
  },

  configuration: {
    files: { 'mesh.yaml': /^settings:/ },
    prepare: (reader) => onEachNode(reader, 'mkdir /srv/clips'),
    examples: {
      '--replace': { before: (reader) => replaceCard(reader, 'attic', 'attic') },
      'apply mesh.yaml': {
        after: (reader) => reader.run('robonet apply mesh.yaml | grep "The mesh matches the file"'),
      },
    },
  },

  'installing-a-pc': {
    prepare: (reader) =>
      reader.run(`sudo install -d -o ${USER} /media/${USER}/ROBONET`, `touch /media/${USER}/ROBONET/robonet.yaml`),
    examples: {
      '--netboot': { needsInternet: 'the system image for PCs, from the address of the release' },
      'colonize install': { needsHardware: 'a PC that boots from the network' },
    },
  },

  inventories: {
    hosts: () => ['pi1', 'pi2', 'storage'].map((name) => ({ name })),
    files: { hosts: /^\[pis\]/ },
    placeholders: { 'pi[1:3]': 'pi[1:2]', nas: 'nas', '192.168.1.20': addressOf('storage') },
  },

  operators: {
    createsMesh: true,
    hosts: () => [{ name: 'cellar' }, { name: 'workshop' }, { name: 'kims-laptop', programs: laptopPrograms() }],
    prepare(reader) {
      if (reader.seat === 'node') return;
      for (const [name, file] of Object.entries(laptopPrograms()))
        cpSync(file, reader.computer.path(`/usr/local/bin/${name}`));
    },
    placeholders: {
      KEY: async (reader) => `'${await reader.root('kims-laptop', 'robonet operator key')}'`,
      REQUEST: (reader) => waitingRequest(reader, 'sudo robonet drill --yes'),
    },
    examples: {
      '--found': { on: 'laptop' },
      'operator add': {
        after: (reader) => reader.root('kims-laptop', `${reader.lastSeen(/(robonet context add .*)/)}; robonet nodes`),
      },
      // Only a computer with a key has contexts.
      'robonet context$': { on: 'laptop' },
      'context use': {
        on: 'laptop',
        before: (reader) => reader.admin(`provision --found workshop ${USER}@workshop.local --accept-new --yes`),
      },
      '--context': { on: 'laptop', after: (reader) => reader.admin('robonet context use home') },
      'ssh-keygen': { on: 'laptop', answers: [[/passphrase.*: $/, 'open sesame\r']] },
      'ssh-add': {
        on: 'laptop',
        answers: [[/passphrase.*: $/, 'open sesame\r']],
        before: (reader) => reader.type('eval "$(setsid ssh-agent)"', { on: 'laptop' }),
        after: (reader) =>
          reader.admin(
            `(. ~/.shell; robonet nodes); ssh-keygen -p -P 'open sesame' -N '' -f ~/.config/robonet/operator.key`,
          ),
      },
      'quorum admins': {
        before: (reader) => addOperator(reader, 'lee', 'admin'),
      },
    },
  },

  provisioning: {
    hosts: () => ['porch', 'garage', 'barn'].map((name) => ({ name, kind: 'full' })),
    files: { '.ssh/config': 'Host shed\n  HostName barn.local\n  User pi\n' },
    placeholders: {
      'pi@attic.local pi@shed.local': 'pi@porch.local pi@garage.local',
      '--found home pi@attic.local': '--found cottage pi@loft.local',
    },
    // Otherwise a scan from a node would offer the laptop first.
    prepare: (reader) => reader.root('laptop', 'systemctl stop ssh'),
    examples: {
      '--scan': { answers: SCAN },
      'join --token-file': {
        on: 'spare',
        async before(reader) {
          const spare = await reader.lab.addHost({ name: 'spare', programs: { robonet: robonetProgram() } });
          await reader.write('token', await reader.computer.readFile(`${HOME}/token`), spare);
        },
      },
      'npm install': { testedBy: 'test/bin/npm-install.long.test.ts' },
      '--found': {
        on: 'laptop',
        before: (reader) => reader.lab.addHost(blankMachine(reader.host('laptop'), { name: 'loft' })),
      },
    },
  },

  'raspberry-pi': {
    placeholders: { 'E:': CARD, 'pi@attic': `${USER}@attic.local` },
    examples: {
      '--personalise': { before: insertCard },
      '--write /dev/sdb': { needsHardware: 'a card reader' },
    },
  },

  recovery: {
    placeholders: { 'pi@attic.local': `${USER}@attic.local` },
    examples: {
      'node restore': {
        async before(reader) {
          const { address } = await replaceCard(reader, 'shed', 'raspberrypi');
          await reader.admin(`rm -f .ssh/known_hosts; provision --podman ${USER}@${address} --accept-new --yes`);
        },
      },
      // provision has moved the next keys of the other nodes to the escrow.
      'export-next': {
        on: 'spare',
        async before(reader) {
          await reader.lab.addHost({ name: 'spare', kind: 'booted', programs: { robonet: robonetProgram() } });
          await reader.write('token', await reader.admin('robonet invite'), reader.host('spare'));
          await reader.type(`sudo robonet join --token-file token; sudo install -d -o ${USER} /media/usb`, {
            on: 'spare',
          });
        },
      },
      'rotate --next-key /media': { on: 'spare' },
      'provision escrow': { on: 'laptop' },
      'node forget': {
        // The ban has cost attic its vote, and two voters cannot lose one.
        async before(reader) {
          await reader.until('robonet voters add attic || true; robonet status | grep "can lose 1"');
          await cutPower(reader, 'raspberrypi', 'shed');
        },
      },
      'settle shed --restored': { testedBy: 'test/lan/chain-tampering.test.ts' },
      'settle shed --copy': { testedBy: 'test/lan/cloned-identity.test.ts' },
    },
  },

  'remote-devices': {
    placeholders: { 'home.example.org': addressOf('attic'), cabin: 'shed' },
    examples: {
      '--personalise': { on: 'laptop', before: (reader) => insertCard(reader, reader.host('laptop')) },
    },
  },
};
