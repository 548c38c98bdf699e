/** `robonet plugin new` and `sign`. Neither needs an agent. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, isAbsolute, join } from 'node:path';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { printable } from '#core/terminal/table.ts';
import { ensureOperatorKey, formatPublicKey, operatorSigner } from '#mesh/driver/operator-key.ts';
import { errors } from '../model/errors.ts';
import { pluginName } from '../model/manifest.ts';
import { type Package, packageOf, readFiles } from '../package/package.ts';
import { SIGNATURE_FILE, signFiles } from '../package/signature.ts';
import { templateFiles } from './templates.ts';

export function newPlugin(invocation: Invocation, context: VerbContext): Promise<number> {
  const typed = invocation.argument(0) ?? '';
  const name = basename(typed);
  const folder = isAbsolute(typed) || typed.startsWith('.') ? typed : `./${typed}`;
  const problem = pluginName.safeParse(name).error?.issues[0]?.message;
  if (problem !== undefined)
    throw new Fault(errors.invalidPlugin, printable(`'${name}' cannot be a plugin's name: ${problem}`), {
      next: 'Choose another name.',
    });
  if (existsSync(folder))
    throw new Fault(errors.invalidPlugin, `${folder} exists already`, {
      effect: 'Nothing was written.',
      changedNothing: true,
      next: 'Choose another name.',
    });
  const files = templateFiles(invocation.text('template') ?? 'hello', name);
  const plan = { steps: [`create ${folder} with ${Object.keys(files).join(', ')}`] };
  return runLocalChange({ plan, run: () => createFolder(folder, files, context) }, invocation, context);
}

function createFolder(folder: string, files: Readonly<Record<string, string>>, context: VerbContext): undefined {
  const names = Object.keys(files);
  writing(folder, () => {
    mkdirSync(folder, { recursive: true });
    for (const [file, text] of Object.entries(files))
      writeFileSync(join(folder, file), text, { mode: file.endsWith('.sh') ? 0o755 : 0o644 });
  });
  const { name, tier, skills } = packageOf(readFiles(folder)).manifest;
  context.output.document('plugin-new', { folder, files: names });
  context.output.line(
    `Created ${folder} with ${names.join(', ')}. Next:`,
    `  robonet plugin install ${folder} --on NODE${tier < 3 ? ' --sign' : ''}`,
  );
  context.output.line(Object.hasOwn(skills, name) ? `  robonet run --skill ${name}` : `  robonet ask ${name}`);
  return undefined;
}

export function signPlugin(invocation: Invocation, context: VerbContext): Promise<number> {
  const folder = invocation.argument(0) ?? '';
  const { files, manifest } = packageOf(readFiles(folder));
  const { name, version } = manifest;
  const run = async (): Promise<undefined> => {
    const validMs = invocation.number('expires');
    const expires = validMs === undefined ? null : new Date(systemClock.wall() + validMs);
    const publisher = ensureOperatorKey(context.env).name;
    const signer = await operatorSigner(context.env);
    const signature = await signFiles(files, signer, publisher, expires);
    writing(folder, () => writeFileSync(join(folder, SIGNATURE_FILE), signature));
    const key = formatPublicKey(signer.publicKey);
    context.output.document('plugin-sign', { name, version, key, expires: expires?.toISOString() ?? null });
    context.output.line(`Signed ${name} ${version} with ${key}`);
  };
  const plan = { steps: [`sign ${name} ${version} with your operator key`] };
  return runLocalChange({ plan, run }, invocation, context);
}

/** Returns the package with a signature by the user's operator key. The plugin's folder on disk is not changed. */
export async function withSignature({ files }: Package, { env }: VerbContext): Promise<Package> {
  const publisher = ensureOperatorKey(env).name;
  return packageOf(
    new Map([...files, [SIGNATURE_FILE, await signFiles(files, await operatorSigner(env), publisher, null)]]),
  );
}

function writing(folder: string, write: () => void): void {
  try {
    write();
  } catch (error) {
    throw new Fault(errors.invalidPlugin, `cannot write to ${folder}: ${fileTrouble(error)}`, {
      next: 'Use a folder that you can write to.',
      cause: error,
    });
  }
}
