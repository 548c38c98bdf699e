import type { Server } from 'node:http';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import type { Platform, Sample, Service } from '#agent/platform/feature.ts';
import { HttpEndpoint } from '#agent/platform/http/endpoint.ts';
import { fixedName } from '#agent/platform/contract/principal.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { keyFor, userOfKey } from './api-keys.ts';
import { Batches } from './batch.ts';
import { type RequestOptions, type StrikerConfig, type Work, work as workSchema } from './contract.ts';
import { Directory } from './directory.ts';
import { errors } from './public/errors.ts';
import { askJury } from './jury.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { LocalStrikers } from './local-strikers.ts';
import type { ChatRequest } from './public/messages.ts';
import { serveModelFiles } from './model-files.ts';
import { ENDPOINT_NAME } from './public/names.ts';
import { requestOf } from './question.ts';
import { Router } from './router.ts';
import { Usage } from './usage.ts';

export async function start(platform: Platform): Promise<Service<'forge'>> {
  const { members, settings } = platform;
  const local = new LocalStrikers(platform);
  const directory = new Directory(platform);
  const usage = new Usage(platform);
  const router = new Router(platform, directory, usage);
  const batches = new Batches(platform, router, directory);
  const endpoint: HttpEndpoint = new HttpEndpoint(platform, ENDPOINT_NAME, async () =>
    (await import('./openai-app.ts')).application(router, directory, (key) =>
      userOfKey((user) => endpoint.tokenOf(user), key),
    ),
  );
  let modelFiles: Server | undefined;
  const offerModelFiles = (): void => {
    const configs = (): readonly StrikerConfig[] => local.all.map(({ config }) => config);
    if (configs().some(({ file }) => file !== undefined)) modelFiles ??= serveModelFiles(platform, configs);
  };
  const callerOf = (
    { user = 'local' }: RequestOptions,
    { principal, signal }: ApiContext,
  ): { user: string; signal: AbortSignal } => ({
    user: fixedName(principal) ?? user,
    signal,
  });
  const refuseIfClosed = (from: string): void => {
    if (!settings.tasks && from !== members.self().aid)
      throw new Fault(
        ERROR_CODE.noNodeAcceptsTask,
        `${members.self().name} accepts no work from other nodes (\`tasks: false\`)`,
      );
  };
  offerModelFiles();
  await endpoint.restore();
  return {
    api: {
      'forge.list': async () => {
        await directory.refresh(true);
        return directory.list();
      },
      'forge.add': async ({ node, config, dryRun }, { principal, signal }) => {
        const member = node === undefined ? members.self() : members.find(node);
        return directory.view(
          member,
          await platform
            .as(principal)
            .rpc.call(member.aid, 'forge.register', { config, dryRun }, { signal, timeoutMs: 4 * LIMITS.probeMs }),
        );
      },
      'forge.remove': async ({ node, name, dryRun }, { principal, signal }) => {
        if (dryRun) return null;
        const { service } = await platform.as(principal).rpc.call(node, 'forge.unregister', { name }, { signal });
        if (service !== null)
          await platform
            .as(principal)
            .api.call('services.stop', { name: service })
            .catch((error: unknown) => {
              if (!isFault(error, ERROR_CODE.serviceNotFound)) throw error;
            });
        await directory.refresh(true);
        return null;
      },
      'forge.ask': (question, context) =>
        router.answer(requestOf(question), { ...question, ...callerOf(question, context) }),
      'forge.chat': ({ request, ...options }, context) =>
        router.chat(request as ChatRequest, { ...options, ...callerOf(options, context), mayRestart: true }),
      'forge.jury': (question, context) => askJury(router, directory, { ...question, ...callerOf(question, context) }),
      'forge.batch': (batch, context) =>
        batches.run({ ...batch, user: callerOf(batch, context).user }, context.body, context.signal),
      'forge.usage': ({ days }) => usage.meshWide(days),
      'forge.endpoint': async ({ listen, user, dryRun }, { principal }) => {
        if (dryRun) return { ...endpoint.status(), key: null };
        const status =
          listen === undefined
            ? endpoint.status()
            : await (listen === null ? endpoint.disable() : endpoint.enable(listen));
        const name = user ?? fixedName(principal) ?? 'local';
        const token = endpoint.issue(principal, name);
        return { ...status, key: token === undefined ? null : keyFor(token, name) };
      },
    },
    rpc: {
      'forge.describe': () => local.all.map(({ report }) => report),
      'forge.register': async ({ config, dryRun }, { from }) => {
        refuseIfClosed(from);
        const report = await local.add(config, dryRun);
        offerModelFiles();
        return report;
      },
      'forge.unregister': ({ name }) => local.remove(name),
      'forge.used': ({ days }) => usage.local(days),
    },
    streams: {
      'forge.work': (work, { from, signal }) => {
        refuseIfClosed(from);
        return local.find(work.striker).serve(work as Work, signal);
      },
      async *'forge.work-large'(_, { from, upload, signal }) {
        refuseIfClosed(from);
        const pieces: Uint8Array[] = [];
        let bytes = 0;
        for await (const piece of upload) {
          bytes += piece.length;
          if (bytes > LIMITS.bodyBytesMax + LIMITS.requestBytesMax)
            throw new Fault(errors.invalidModelRequest, 'the request is too large');
          pieces.push(piece);
          yield { kind: 'receiving' };
        }
        const { data: work } = workSchema.safeParse(jsonOf(Buffer.concat(pieces.splice(0)).toString()));
        if (work === undefined) throw new Fault(errors.invalidModelRequest, 'the uploaded request is malformed');
        yield* local.find(work.striker).serve(work, signal);
      },
    },
    inventory: (outlook) => endpoint.inventory(outlook, 'robonet forge api --user NAME'),
    problems: () => [...local.problems(), ...endpoint.problems()],
    metrics: (): readonly Sample[] => [
      {
        name: 'robonet_forge_requests_total',
        help: 'Answered requests that were made at this node.',
        type: 'counter',
        value: router.totals.requests,
      },
      {
        name: 'robonet_forge_tokens_total',
        help: 'Tokens generated for those requests.',
        type: 'counter',
        value: router.totals.tokens,
      },
      {
        name: 'robonet_forge_failovers_total',
        help: 'Attempts that failed and were repeated.',
        type: 'counter',
        value: router.totals.failovers,
      },
      ...local.all.flatMap(({ report: { name: striker, state, load } }): Sample[] => [
        {
          name: 'robonet_forge_striker_up',
          help: 'Whether the model server is ready.',
          type: 'gauge',
          value: Number(state === 'ready'),
          labels: { striker },
        },
        {
          name: 'robonet_forge_striker_requests',
          help: 'Running and waiting requests.',
          type: 'gauge',
          value: load,
          labels: { striker },
        },
      ]),
    ],
    stop: async () => {
      local.stop();
      modelFiles?.close().closeAllConnections();
      await Promise.all([endpoint.stop(), usage.flush()]);
    },
  };
}
