/**
 * Pieces of Dockerfiles that build in any order. Each gets a folder of its own, `out`, which does not exist yet, and a
 * word that edits change. Commands write to /w, which every user may do.
 */
export interface Slot {
  readonly out: string;
  readonly id: string;
  readonly word: string;
}

type Piece = (slot: Slot) => string;

const environment = (id: string): string => `RUN env | grep -v ^HOSTNAME= | sort >/w/${id}; id >>/w/${id}`;

const VARIABLES: readonly Piece[] = [
  ({ id, word }) => `ARG GIVEN=default OTHER="${word} b" UNSET\n${environment(id)}`,
  ({ id }) => `ARG GLOBAL\nARG TARGETARCH TARGETPLATFORM TARGETVARIANT\n${environment(id)}`,
  ({ id, word }) => `ENV SHADOWED=env\nARG SHADOWED=${word}\n${environment(id)}`,
  ({ id, word }) => `ARG LATE=arg\nENV LATE=${word} BEFORE=$LATE\n${environment(id)}`,
  ({ word }) => `ENV SPACED ${word}  'single $X' "double $PATH" \\$kept`,
  ({ id }) =>
    `ARG V=a.b.c.tar.gz E=\nENV A=\${V%.*} B=\${V%%.*} C=\${V#*.} D=\${V##*.} F=\${V/./-} G=\${V//./-}\n${environment(id)}`,
  () => 'ARG E= S=set\nENV H=${E-x}:${E:-x}:${NONE-x}:${E+x}:${E:+x}:${S:+"q $S"}:${NONE:-${S}} I=$S$ J=$1a',
  ({ id }) => `ENV PATH=/opt/${id}:$PATH\n${environment(id)}`,
  ({ id, word }) => `env \\\n  # a comment\n  K1=${word} \\  \n\n  K2="a\\\n  b" K3=ü\n${environment(id)}`,
];

const SETTINGS: readonly Piece[] = [
  ({ word }) => `LABEL a.b="${word} c" "d e"=$PATH\nLABEL old style ${word}`,
  () => 'ARG PORT=81\nEXPOSE 80 $PORT/UDP 90-92',
  ({ word }) => `CMD echo "${word}" $HOME`,
  ({ word }) => `ENTRYPOINT ["/bin/echo", "${word} $HOME"]`,
  () => 'CMD ["a"]\nENTRYPOINT exec b',
  () => 'HEALTHCHECK --interval=1m30s --retries=2 --start-period=5s \\\n  CMD test -d /w || exit 1',
  () => 'HEALTHCHECK NONE\nSTOPSIGNAL SIGINT',
  ({ id }) => `SHELL ["/bin/sh", "-eu", "-c"]\nRUN echo $- >/w/${id}\nCMD true`,
  ({ id }) => `USER app\n${environment(id)}\nWORKDIR /home/${id}/work\nRUN pwd >here\nUSER root`,
  ({ id }) => `USER 1234:staff\n${environment(id)}\nWORKDIR /numeric/${id}\nUSER 0`,
  ({ out }) => `WORKDIR ${out}\nWORKDIR "sub dir/../deeper"\nCOPY page .\nRUN pwd >here`,
  ({ out }) => `WORKDIR ${out}\nRUN rmdir ${out}\nWORKDIR /w/`,
  ({ id }) => `VOLUME /kept\nRUN mkdir -p /kept && echo after >/kept/${id}`,
];

const COPIES: readonly Piece[] = [
  ({ out }) => `COPY . ${out}`,
  ({ out }) => `COPY src ${out}/`,
  ({ out }) => `COPY --chown=app --chmod=750 src page ${out}/a/b/`,
  ({ out }) => `COPY --chown=7:staff --link page ${out}/renamed`,
  ({ out }) => `COPY --chown=nobody-has-this page ${out}/`,
  ({ out }) => `COPY src/* optional* ${out}/`,
  ({ out }) => `COPY s?c/[a-m]*.py ./src/../page ${out}/`,
  ({ out }) => `COPY ["with space.txt", "src/[[]id].js", "${out}/a b/"]`,
  ({ out }) => `COPY to-page to-lib ${out}/`,
  ({ out }) => `COPY to-lib/util.py ${out}`,
  ({ out }) => `ARG FOLDER=lib\nCOPY src/\${FOLDER} ${out}/$FOLDER`,
  () => 'COPY page /w',
  () => 'COPY page /to-folder/',
  () => 'COPY page /to-file',
  () => 'COPY --chown=app src /w/',
  ({ out }) => `ADD bundle.tar.gz page src ${out}/`,
  ({ out }) => `ADD plain.gz ${out}/`,
  ({ out }) => `ADD --chown=app --chmod=700 bundle.tar.gz ${out}`,
  ({ out }) => `ADD http://127.0.0.1:8099/file.txt?a=b ${out}/`,
  ({ out }) => `ADD --chown=app --chmod=644 http://127.0.0.1:8099/file.txt ${out}/a/renamed`,
  ({ out }) => `COPY bundle.tar.gz ${out}/`,
  ({ out }) => `COPY --from=extra . ${out}`,
  ({ out }) => `COPY --from=renamed /www ${out}`,
  ({ out }) => `COPY --from=localhost/tiny:1 /data ${out}/`,
];

const HEREDOCS: readonly Piece[] = [
  ({ out, word }) => `COPY <<settings.yaml ${out}/\nmotor:\n  limit: ${word}\n\n# kept \\\nFROM nothing\nsettings.yaml`,
  ({ out, word }) =>
    `ARG BOARD=${word}\nCOPY <<EOF ${out}\na = '\${BOARD}' "$BOARD" \\$HOME \\\\ \\n \${NONE:-'x'}\nEOF`,
  ({ out, word }) => `COPY --chmod=755 <<-"END-1" <<two ${out}/\n\t\t$BOARD ${word}\n\t EOF\n\tEND-1\ntwo`,
  ({ id, word }) => `RUN <<EOF\necho '${word}  $PATH' \\\n  "$PATH" >/w/${id}\n  # a comment\nEOF`,
  ({ id, word }) => `RUN <<-EOF\n\t#!/bin/false\n\techo ${word} >/w/${id}\nEOF`,
  ({ id, word }) => `RUN <<script\n#!/bin/sh -e\necho ${word} $0 $- >/w/${id}\nscript`,
  ({ id, word }) => `RUN cat <<A >/w/${id} && cat <<-'B' >>/w/${id}\n ${word} $PATH\nA\n\t$PATH\n\tB`,
  ({ id, word }) => `RUN echo "no <<HEREDOC here" '${word} <<EOF' $((1 << 2)) >/w/${id}`,
  ({ id, word }) => `RUN ["sh", "-c", "echo '${word} \\\\ \\"$PATH\\" <<EOF' >/w/${id}"]`,
  ({ id, word }) => `RUN echo "${word} \\\n    \\\n# dropped\n  end" >/w/${id}`,
];

const MOUNTS: readonly Piece[] = [
  ({ id }) => `RUN --mount=target=/mnt/a/b cat /mnt/a/b/page >/w/${id}; find /mnt/a/b | sort >>/w/${id}`,
  ({ id }) =>
    `ARG DIR=src\nRUN --mount=type=bind,source=\${DIR},target=/$DIR,rw cat /src/main.py >/w/${id}; touch /src/new`,
  ({ id }) => `RUN --mount=src=to-page,dst=/etc/page stat -c %a:%u /etc/page >/w/${id}; cat /etc/page >>/w/${id}`,
  ({ id }) => `RUN --mount=source=src,target=/data ls /data >/w/${id}`,
  ({ id }) => `RUN --mount=source=page,target=/www/index.html cat /www/index.html >/w/${id}`,
  ({ id }) => `RUN --mount=from=extra,target=/extra cat /extra/note >/w/${id}`,
  ({ id }) => `RUN --mount=type=cache,target=/home/.cache/${id},sharing=locked touch /home/.cache/${id}/object`,
  ({ id }) =>
    `RUN --mount=type=cache,id=${id},target=/var/${id}/c,uid=5,mode=0700 stat -c %a:%u /var/${id}/c >/var/${id}/kept`,
  ({ id }) => `RUN --mount=type=tmpfs,target=/www --network=none ls /www >/w/${id}; touch /www/gone`,
  ({ id }) => `RUN --mount=type=tmpfs,target=/data --mount=type=tmpfs,target=/new stat -c %a:%u /data /new >/w/${id}`,
  ({ id, out }) => `WORKDIR ${out}\nCOPY page kept\nRUN --mount=source=src ls >/w/${id}`,
  ({ id }) =>
    `RUN --mount=type=secret,id=token --mount=type=secret,id=absent --mount=type=ssh wc -c /run/secrets/* >/w/${id}`,
  ({ id }) =>
    `RUN --mount=type=secret,id=variable,target=/home/.netrc,uid=7,mode=0440,required stat -c %a:%u:%s /home/.netrc >/w/${id}`,
];

/** They read the stage `Tools`, which is the second stage, and in which /tool holds the sources. */
export const FROM_STAGE: readonly Piece[] = [
  ({ out }) => `COPY --from=tools /tool ${out}`,
  ({ out }) => `COPY --from=1 --chown=app /tool/main.py /tool/lib ${out}/`,
  ({ out }) => `COPY --from=TOOLS --chmod=700 tool/*.py ${out}/`,
  ({ out }) => `COPY --from=tools /tool/main.py ${out}`,
  ({ out }) => `COPY --from=tools /tool/none* /tool/added* /tool/lib ${out}/`,
  () => 'COPY --from=tools /tool/main.py /to-file',
  ({ out }) => `COPY --from=tools /w /to-file ${out}/`,
  ({ out }) => `COPY --from=tools /etc ${out}`,
  ({ id }) => `RUN --mount=from=tools,source=/tool,target=/mounted cat /mounted/main.py >/w/${id}`,
];

export const PIECES: readonly Piece[] = [...VARIABLES, ...SETTINGS, ...COPIES, ...HEREDOCS, ...MOUNTS];
