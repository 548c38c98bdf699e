/** The reference of the local API and of calls between members, from the features' contracts. */
import * as z from 'zod';
import { features } from '#agent/features.ts';
import { contractOf } from '#agent/runtime/declarations.ts';
import { GENERATED, markdownTable } from './markdown.ts';

export async function apiPage(): Promise<string> {
  const lines = [
    '# API',
    '',
    GENERATED,
    '',
    'The [guide](../guides/api.md) has examples in curl, TypeScript and Python. [openapi.json](openapi.json) has the types, defaults and outputs.',
    '',
    'The agent serves HTTP on its UNIX socket. Each method is `POST /v1/METHOD` with a JSON body, and answers `{ v, result }` or `{ v, error }`.',
    '',
    'A streaming method answers with one JSON item per line, or with raw bytes. An error after the first item comes as base64url JSON in the `robonet-error`',
    'trailer. To upload raw bytes, send the input as base64url JSON in the `robonet-input` header. `GET /v1/events` streams events.',
    '`GET /v1/allowed/METHOD` checks your role for a method without calling it.',
    '',
    '`changes.plan` returns the plan of a change from the tables below, with the `lines` to show. Pass its `id` to `changes.apply` to make the change. That call',
    'signs nothing: if a request needs a person, it waits until an admin runs `robonet approve`. Check its `state`, because only `done` is success.',
    '',
    "*Role* is the lowest operator role that may call the method; `local` means only on the node's own socket. The [safeguard](security.md#safeguards) limits what one member can do with it. `?` marks an optional field.",
  ];
  for (const feature of features) {
    const { api, rpc, streams: channels, topics, highRiskCommands } = await contractOf(feature);
    if (api === undefined && rpc === undefined) continue;
    const methods = Object.entries(api ?? {}).map(
      ([name, { summary, streams, upload, input, role, risk, safeguard = '', reveals, loses }]) => [
        `\`${name}\``,
        [
          summary,
          ...(upload ? ['Takes an upload.'] : []),
          ...(streams === undefined ? [] : [`Streams ${streams}.`]),
          ...(reveals === undefined ? [] : ['Its secret is recorded as revealed.']),
          ...(loses === undefined ? [] : [`It can [lose](security.md#losses) ${loses.what}.`]),
        ].join(' '),
        fieldsOf(input),
        role,
        risk,
        typeof safeguard === 'string' ? safeguard : `none. ${safeguard.none}`,
      ],
    );
    const calls = Object.entries(rpc ?? {}).map(([name, { summary, input, output, access }]) => [
      `\`${name}\``,
      summary,
      fieldsOf(input),
      fieldsOf(output),
      access,
    ]);
    lines.push(
      '',
      `## ${feature.name}`,
      ...markdownTable(['Method', 'Purpose', 'Input', 'Role', 'Risk', 'Safeguard'], methods),
    );
    lines.push(...markdownTable(['Call between members', 'Purpose', 'Input', 'Output', 'Access'], calls));
    for (const [heading, specs] of [
      ['Stream', channels],
      ['Topic', topics],
    ] as const) {
      const rows = Object.entries<{ summary: string; access: string }>(specs ?? {}).map(
        ([name, { summary, access }]) => [`\`${name}\``, summary, access],
      );
      lines.push(...markdownTable([heading, 'Purpose', 'Access'], rows));
    }
    const approved = Object.entries(highRiskCommands ?? {}).map(([name, { summary, input, risk }]) => [
      `\`${name}\``,
      summary,
      fieldsOf(input),
      risk,
    ]);
    lines.push(...markdownTable(['High-risk command', 'Purpose', 'Input', 'Risk class'], approved));
    const changes = ((await feature.changes?.())?.changes ?? []).map(({ name, summary, input, method }) => [
      `\`${name}\``,
      summary,
      input === undefined ? `as of \`${method}\`` : fieldsOf(input),
    ]);
    lines.push(...markdownTable(['Change, for `changes.plan` and `changes.apply`', 'Purpose', 'Input'], changes));
  }
  return `${lines.join('\n')}\n`;
}

function fieldsOf(schema: z.ZodType): string {
  const shape = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' });
  return (shape.oneOf ?? shape.anyOf ?? [shape])
    .map(({ properties, required, type }) =>
      properties === undefined
        ? String(type ?? '')
        : Object.keys(properties)
            .map((key) => `\`${key}${required?.includes(key) === true ? '' : '?'}\``)
            .join(', '),
    )
    .join('; or ');
}
