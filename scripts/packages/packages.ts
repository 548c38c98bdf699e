/** What is in the Debian packages of both programs: `robonet` (the agent with its service) and `robonet-provision`. */
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { robonetProgram } from '#agent/program.ts';
import type { ProgramSpec } from '#core/node/command-line/verb.ts';
import { program as provisionProgram } from '#provisioner/commands/program.ts';
import { packagedExecutablePath, packagedUnitPath } from '#provisioner/target/paths.ts';
import { unitText } from '#provisioner/plan/unit.ts';
import { applianceUnit, PACKAGED_APPLIANCE } from '#provisioner/watch/unit.ts';
import { inputKey, type Made, madeFrom } from '#scripts/executable/stamp.ts';
import { debianChangelog, debianVersion, MAINTAINER, type Release, releasesUpTo } from './changelog.ts';
import { type DebianPackage, type PackageFile, writeDebianPackage } from './debian-package.ts';
import { MANUAL_SECTION, manPage, type PageFrame } from './man-page.ts';

const run = promisify(execFile);

/** The contents of one Debian package, for any processor architecture. */
interface Plan {
  readonly name: 'robonet' | 'robonet-provision';
  readonly program: ProgramSpec;
  /** The executable's file name without the architecture, such as `robonet-linux`. */
  readonly executable: string;
  readonly fields: readonly (readonly [string, string])[];
  readonly files: ReadonlyMap<string, PackageFile>;
  readonly scripts: readonly string[];
  readonly page: Omit<PageFrame, 'date'>;
}

/** What the executables are linked against, as Debian names it. */
const DEPENDS = 'libc6 (>= 2.28), libgcc-s1 | libgcc1, libstdc++6 (>= 7)';

const PLANS: readonly Plan[] = [
  {
    name: 'robonet',
    program: robonetProgram,
    executable: 'robonet-linux',
    fields: [
      ['Depends', `${DEPENDS}, init-system-helpers, passwd`],
      [
        'Description',
        'small computers on a LAN become one mesh\nThe agent of a node, with its service and command line. Machines find each other, prove who\nthey are and decide together: no broker, no certificate authority, no account, no internet.',
      ],
    ],
    files: new Map([[packagedUnitPath.slice(1), { from: { text: unitText([packagedExecutablePath]) } }]]),
    scripts: ['postinst', 'prerm', 'postrm'],
    page: {
      files: [
        ['/etc/robonet/config.yaml', 'Configuration; optional.'],
        ['/var/lib/robonet', 'Identity and state: what makes this node itself.'],
        ['/run/robonet/agent.sock', 'Where the running agent is asked.'],
      ],
      seeAlso: ['provision(8)', 'systemctl(1)'],
    },
  },
  {
    name: 'robonet-provision',
    program: provisionProgram,
    executable: 'provision-linux',
    fields: [
      ['Depends', `${DEPENDS}, init-system-helpers`],
      ['Suggests', 'robonet, mmdebstrap, arch-test, qemu-user-static, mtools, dosfstools, fdisk, xz-utils, bmap-tools'],
      [
        'Description',
        'make members of a roboNet mesh out of machines on the LAN\nFinds machines that run nothing of ours, logs in over SSH, installs the agent, and lets a\nmember invite each of them. Builds images, and cards that join by themselves. Can undo it all.',
      ],
    ],
    files: new Map([
      [PACKAGED_APPLIANCE.unit.slice(1), { from: { text: applianceUnit(PACKAGED_APPLIANCE.executable) } }],
    ]),
    scripts: ['postinst', 'prerm', 'postrm'],
    page: {
      files: [
        ['/etc/default/robonet-colonize', 'OPTIONS of the appliance, the service robonet-colonize.'],
        ['~/.local/share/robonet/escrow', 'The next keys of devices; secret.'],
        ['~/.cache/robonet', 'Parts of images; safe to delete.'],
      ],
      seeAlso: ['robonet(8)', 'ssh(1)'],
    },
  },
];

/** Debian's name for each processor architecture. */
const ARCHITECTURES = { x64: 'amd64', arm64: 'arm64' } as const;

export interface PackagesOptions {
  readonly root: string;
  /** The folder that holds the executables and their licence notices, and receives the packages. */
  readonly output: string;
  readonly version: string;
  /** Names of the executables that were built, as `robonet-linux-x64`. */
  readonly executables: readonly string[];
  readonly progress: (line: string) => void;
}

/** Make the packages of these executables. */
export async function buildPackages({
  root,
  output,
  version,
  executables,
  progress,
}: PackagesOptions): Promise<readonly Made[]> {
  const folder = join(root, 'scripts/packages');
  const releases = releasesUpTo(await readFile(join(root, 'CHANGELOG.md'), 'utf8'), version);
  const { date } = releases[0];
  const notices = await readFile(join(output, 'THIRD-PARTY-NOTICES.txt'), 'utf8');
  const made: Made[] = [];
  for (const plan of PLANS) {
    const common = await commonFiles(plan, { root, version, date, releases, notices });
    const scripts = new Map(
      await Promise.all(
        plan.scripts.map(async (name) => [name, await readFile(join(folder, plan.name, name), 'utf8')] as const),
      ),
    );
    for (const [architecture, debian] of Object.entries(ARCHITECTURES)) {
      const executable = `${plan.executable}-${architecture}`;
      if (!executables.includes(executable)) continue;
      const path = join(output, `${plan.name}_${debianVersion(version)}_${debian}.deb`);
      const contents: DebianPackage = {
        fields: new Map([
          ['Package', plan.name],
          ['Version', debianVersion(version)],
          ['Architecture', debian],
          ['Maintainer', MAINTAINER],
          ['Section', 'net'],
          ['Priority', 'optional'],
          ...plan.fields,
        ]),
        files: new Map([
          ...common,
          [`usr/bin/${plan.program.name}`, { from: { path: join(output, executable) }, executable: true }],
        ]),
        scripts,
        date: Math.floor(date.getTime() / 1_000),
      };
      made.push(
        await madeFrom(path, await keyOf(contents), async () => {
          progress(`packing ${plan.name} for ${debian}`);
          await writeDebianPackage(contents, path);
        }),
      );
    }
  }
  return made;
}

interface Common {
  readonly root: string;
  readonly version: string;
  readonly date: Date;
  readonly releases: readonly Release[];
  readonly notices: string;
}

async function commonFiles(
  { name, program, files, page }: Plan,
  { root, version, date, releases, notices }: Common,
): Promise<ReadonlyMap<string, PackageFile>> {
  const word = program.name;
  const main = join(root, name === 'robonet' ? 'agent/main.ts' : 'provisioner/main.ts');
  const text = (content: string | Uint8Array): PackageFile => ({ from: { text: content } });
  const manual = manPage(program, version, { ...page, date: date.toISOString().slice(0, 10) });
  return new Map([
    ...files,
    [`usr/share/man/man${MANUAL_SECTION}/${word}.${MANUAL_SECTION}.gz`, text(packed(manual))],
    [`usr/share/bash-completion/completions/${word}`, text(await completion(main, 'bash'))],
    [`usr/share/zsh/vendor-completions/_${word}`, text(await completion(main, 'zsh'))],
    [`usr/share/fish/vendor_completions.d/${word}.fish`, text(await completion(main, 'fish'))],
    [`usr/share/doc/${name}/changelog.gz`, text(packed(debianChangelog(name, releases)))],
    [
      `usr/share/doc/${name}/copyright`,
      text(
        `roboNet. Copyright its authors; all rights reserved.\n\nIt contains the following works of others.\n\n${notices}`,
      ),
    ],
  ]);
}

/** Returns the completion script for a shell, by running the program's `completion` command. */
async function completion(main: string, shell: string): Promise<string> {
  const { stdout } = await run(process.execPath, [main, 'completion', shell], { env: {} });
  if (stdout === '') throw new Error(`${main} has no completion for ${shell}`);
  return stdout;
}

/**
 * Gzips a text reproducibly. Node writes no name or time, but records the operating system in byte 9, which is set to
 * "unknown".
 */
function packed(text: string): Uint8Array {
  const bytes = gzipSync(text, { level: 9 });
  bytes[9] = 0xff;
  return bytes;
}

async function keyOf({ fields, files, scripts, date }: DebianPackage): Promise<string> {
  const parts = [...files].map(
    async ([path, { from }]) => [path, 'path' in from ? await readFile(from.path) : Buffer.from(from.text)] as const,
  );
  const contents = (await Promise.all(parts)).map(([path, bytes]) => [
    path,
    inputKey({ bytes: bytes.toString('latin1') }),
  ]);
  return inputKey({
    fields: JSON.stringify([...fields]),
    files: JSON.stringify(contents),
    scripts: JSON.stringify([...scripts]),
    date: String(date),
    form: '1',
  });
}
