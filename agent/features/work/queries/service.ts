/** The queries feature inside the running agent. */
import { type Platform, type Service, wireHandlers } from '#agent/platform/feature.ts';
import { Questions } from './questions.ts';
import { scanProblems } from './scan/problems.ts';

export async function start(platform: Platform): Promise<Service<'queries'>> {
  const { node, use, state, machine } = platform;
  const queries = new Questions(node, (await use('hardware')).facts, await use('status'), state, machine);
  return {
    api: { ask: (request) => queries.ask(request), 'queries.installed': () => queries.source?.questions() ?? [] },
    problems: () => scanProblems(platform),
    provides: {
      extend: (source) => {
        queries.source = source;
      },
    },
    wire: wireHandlers(['question?', 'question', 'ports.knock?'], (name, body, from) =>
      queries.answer(body, name, from),
    ),
  };
}
