import type { JSX } from 'preact';
import type { Difference } from '#agent/platform/contract/panel.ts';

export function Differences({ files = [] }: { files: readonly Difference[] | undefined }): JSX.Element {
  return (
    <>
      {files.map(({ file, lines }) => (
        <div key={file} class="difference">
          <p>{file}</p>
          <pre>
            {lines.map((line, index) => {
              const Tag = line.startsWith('+') ? 'ins' : line.startsWith('-') ? 'del' : 'span';
              return <Tag key={index}>{`${line.slice(0, 1)} ${line.slice(1)}\n`}</Tag>;
            })}
          </pre>
        </div>
      ))}
    </>
  );
}
