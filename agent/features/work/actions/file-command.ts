/** `robonet file put`: uploads a file, then asks for approval to put it in place. */
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { placeOf, unusable } from '#agent/features/work/files/public/command-support.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { writeBundle } from './public/bundle.ts';
import { orderOf, stepsOf } from './public/perform-action.ts';
import { type Push, withPlannedPush } from './public/push-file.ts';
import { showPlan } from './public/run-action.ts';

export async function putFile(invocation: Invocation, context: VerbContext): Promise<number> {
  const { node, path } = placeOf(invocation.arguments.at(-1));
  if (node !== null && invocation.flag('all'))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      `both a node (${node}) and a selection of nodes were given; use one or the other`,
    );
  const on = [...(node === null ? [] : [node]), ...invocation.texts('on')];
  const needs = invocation.texts('needs').join(',');
  if (on.length === 0 && needs === '' && !invocation.flag('all'))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'no target node: use NODE:/ABSOLUTE/PATH, --on NODE, --needs LIST or --all',
    );
  const push = { needs, on, reason: invocation.text('reason') ?? '' };
  const paths = invocation.arguments.slice(0, -1);
  const [from = ''] = paths;
  let isBundle = paths.length > 1;
  for (const source of paths) {
    if (!(await stat(source).catch(unusable)).isDirectory()) continue;
    if (!invocation.flag('recursive'))
      throw new Fault(ERROR_CODE.localFileInaccessible, `${source} is a folder; add -r to copy it`);
    isBundle = true;
  }
  if (!isBundle) return put({ ...push, from, path }, invocation, context);
  const nameOf = (source: string): string => (['', '.', '..'].includes(basename(source)) ? '' : basename(source));
  const sources = paths.map((source) => ({
    path: source,
    name: paths.length === 1 || nameOf(source) === '' ? '.' : `./${nameOf(source)}`,
  }));
  const folder = await mkdtemp(join(tmpdir(), 'robonet-put-')).catch(unusable);
  try {
    const bundle = join(folder, 'bundle');
    await writeBundle(sources, bundle, context.signal);
    const unpack = paths.length === 1 ? `folder:${nameOf(from)}` : 'files';
    return await put({ ...push, from: bundle, path: path.replace(/(?<=.)\/$/, ''), unpack }, invocation, context);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function put(push: Push, invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  return withPlannedPush(client, push, context, ({ plan: answer, words, send }) => {
    const plan = async () => ({
      steps: stepsOf(answer),
      approval: await client.call('approvals.preview', orderOf(answer, words), { signal: context.signal }),
    });
    const run = (): Promise<number> => {
      showPlan(answer, context);
      return send();
    };
    return runLocalChange({ method: 'files.upload', plan, run }, invocation, context);
  });
}
