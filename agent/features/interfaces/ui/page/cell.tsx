import type { JSX } from 'preact';
import type { Cell } from '#agent/platform/contract/panel.ts';
import { isEmpty, textOf } from './format.ts';
import { hrefOf } from './route.ts';

export function CellView({ cell }: { cell: Cell | undefined }): JSX.Element {
  const text = textOf(cell);
  if (cell == null || typeof cell !== 'object') return <span class={isEmpty(cell) ? 'none' : undefined}>{text}</span>;
  if ('text' in cell) {
    const content = cell.code ? <code>{text}</code> : text;
    const outside =
      cell.url !== undefined && /^https?:\/\//.test(cell.url) ? (
        <a href={cell.url} target="_blank" rel="noreferrer">
          {content}
        </a>
      ) : (
        content
      );
    const linked = cell.link ? <a href={hrefOf(cell.link)}>{content}</a> : outside;
    if (cell.progress !== undefined)
      return (
        <span class={`rollout ${cell.tone ?? 'active'}`}>
          {linked}
          <span class="track" role="progressbar" aria-label={text} aria-valuenow={Math.round(100 * cell.progress)}>
            <span style={{ width: `${100 * cell.progress}%` }} />
          </span>
        </span>
      );
    return <span class={cell.tone && `status ${cell.tone}`}>{linked}</span>;
  }
  const { value, unit } = cell;
  if (value === null) return <span class="none">{text}</span>;
  if (unit === 'time' || unit === 'date') return <time title={new Date(value).toLocaleString()}>{text}</time>;
  if (unit !== 'percent') return <span class="number">{text}</span>;
  return (
    <span class={`meter ${value >= 90 ? 'critical' : value >= 75 ? 'warning' : 'good'}`}>
      <span class="number">{text}</span>
      <span class="track">
        <span style={{ width: `${Math.min(100, value)}%` }} />
      </span>
    </span>
  );
}

/** Shows `backticked` parts as code. */
export function Prose({ text }: { text: string }): JSX.Element {
  return (
    <>{text.split(/`([^`]+)`/).map((part, index) => (index % 2 === 1 ? <code key={index}>{part}</code> : part))}</>
  );
}
