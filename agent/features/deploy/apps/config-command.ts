/** `robonet app config`. */
import { stringify } from 'yaml';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { documentOf } from '#agent/lib/compose/project.ts';
import { collectSource, optionsOf, readApp } from '#agent/features/deploy/services/public/compose/load.ts';

export function showConfig(invocation: Invocation, context: VerbContext): undefined {
  const reading = readApp(optionsOf(invocation, context));
  if (reading.project !== undefined) {
    const model = documentOf(reading.project);
    context.output.document('app-config', model);
    const yaml = stringify(model, { version: '1.1', lineWidth: 0, blockQuote: false });
    context.output.line(
      ...yaml
        .trimEnd()
        .split('\n')
        .map((line) => printable(line)),
    );
  }
  collectSource(reading, context);
}
