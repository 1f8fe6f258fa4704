// The two scripts that `kubewire explain --probe` runs to make real connections. Their text is constant: every name,
// address and header is passed as an argument. They print the output of their tools, which
// packages/analysis/src/probe/read-output.ts interprets. Neither follows a redirect or uses a proxy.
//
// KIND selects the check: `resolve` looks up ADDRESS, `tcp` only connects, and `http` and `https` send one request.
// `verified-https` is `https`, but a server whose certificate is rejected gets the request without HEADERS.
// The connection goes to ADDRESS and PORT. HOST is the Host header, SERVER_NAME is the name for SNI and certificate
// verification, and HEADERS has one header per line.

import { checkTimeoutSeconds, maxOutputBytes, type ProbeOptions } from '@kubewire/analysis/internal'

/** The only header, besides Host and Connection, that `verified-https` sends to an unverified server. */
const userAgent = 'User-Agent: kubewire-probe'

/**
 * A script for `node -e`, with the arguments METHOD HEADERS KIND ADDRESS PORT HOST PATH SERVER_NAME. It must not
 * contain a single quote, because `shellScript` embeds it in single quotes.
 *
 * It imitates the output of the shell script's tools, so that one parser reads both: `ADDRESS STREAM` and `exit 2` for
 * getent's success and failure, and `verify error:` for openssl's certificate error. A reply that starts like an HTTP/2
 * SETTINGS frame (type 0x04) or a TLS alert (record type 0x15) is printed as `HTTP/2 frame` or `TLS alert`. Reading
 * stops at the output limit, at a reply that is not HTTP, or after the headers of a 2xx or 3xx response.
 *
 * In the script, `name` is SERVER_NAME, `got` is the reply so far, and `end` prints a reason and that reply, and exits.
 */
const nodeScript = String.raw`
const [method, headers, kind, address, port, host, path, name] = process.argv.slice(1), net = require("net"), tls = require("tls")
let got = ""
const end = (why) => {
  const isFrame = /^\0\0[^]\x04\0{5}/.test(got)
  process.stdout.write([why, isFrame ? "HTTP/2 frame" : /^\x15\x03/.test(got) ? "TLS alert" : got.slice(0, ${maxOutputBytes}), ""].join("\n"), () => process.exit())
}
setTimeout(end, ${checkTimeoutSeconds * 1000}, "timed out")
if (kind === "resolve") require("dns").lookup(address, { all: true }, (error, all) => end(error ? "exit 2" : all.map((one) => one.address + " STREAM").join("\n")))
else {
  const to = { host: address, port: Number(port) }
  const socket = !kind.endsWith("https") ? net.connect(to) : tls.connect({ ...to, servername: net.isIP(name) ? "" : name, rejectUnauthorized: false })
  const send = (lines) => socket.write([method + " " + path + " HTTP/1.1", "Host: " + host, "Connection: close", ...lines.split("\n"), "", ""].join("\r\n"))
  socket.on("connect", () => { console.log("Connected"); if (kind === "tcp") end(""); if (kind === "http") send(headers) })
  socket.on("secureConnect", () => {
    const peer = socket.getPeerCertificate(), mismatch = tls.checkServerIdentity(name, peer)
    const fault = mismatch ? "hostname mismatch, it is for " + (peer.subjectaltname || (peer.subject || {}).CN) : socket.authorizationError
    console.log("TLS established " + JSON.stringify(peer.subject) + (fault ? "\nverify error:num=0:" + fault : ""))
    send(fault && kind === "verified-https" ? "${userAgent}" : headers)
  })
  socket.on("data", (data) => { got += data.toString("latin1"); if (got.length > ${maxOutputBytes} || !/^HTTP\//.test(got) && got.length > 8 || /^HTTP\/\S+ [23][^]*\r\n\r\n/.test(got)) end("") })
  socket.on("error", (error) => end([error, ...(error.errors || [])].map((one) => one.code + " " + one.message).join(" "))).on("end", () => end(""))
}
`

/**
 * A script for `sh -c` in a container, with the arguments METHOD HEADERS and then KIND ADDRESS PORT HOST PATH
 * SERVER_NAME for each check.
 *
 * The checks run concurrently. Each output line therefore starts with the number of its check, and is cut to 400 bytes
 * so that it is written to the pipe atomically. A line `NUMBER cut N` follows a line that lost N bytes.
 *
 * A check uses the first of these tools that the container has:
 *
 * - `resolve`: getent. The check also prints /etc/resolv.conf, and the proxy exceptions if a proxy is configured.
 * - `tcp`: bash, nc, curl.
 * - `http`: curl, bash, nc.
 * - `https`: curl, openssl, Node.js. Without any of them, the check prints `no tool` and continues as a `tcp` check.
 *
 * After a certificate error (exit status 51, 60 or 77), curl runs again without verification, and so does openssl
 * for `verified-https`. `-verify` is needed for OpenSSL 1.1.1 to end the handshake at an error. `limit` runs a command in
 * the background, with its standard input preserved through descriptor 3, and kills it after `checkTimeoutSeconds`.
 *
 * The checks count against the container's memory limit, so only the first check may start Node.js. wget is not used,
 * because BusyBox's wget always follows redirects. `timeout` is not used, because BusyBox's `timeout` leaves a zombie
 * process under most container entrypoints.
 */
const shellScript = String.raw`
set -f; export LC_ALL=C; unset NODE_OPTIONS; method=$1 headers=$2; shift 2; IFS='
'
has() { command -v "$1" >/dev/null 2>&1; }
limit() {
  { "$@" <&3 & } 3<&0; pid=$! left=${checkTimeoutSeconds}
  while kill -0 $pid 2>/dev/null; do
    [ $left = 0 ] && { kill $pid; wait $pid; printf '\ntimed out\n'; return; }
    sleep 1; left=$((left - 1))
  done
  wait $pid; printf '\nexit %s\n' $?
}
request() {
  [ $kind = tcp ] || printf '%s\r\n' "$method $path HTTP/1.1" "Host: $host" 'Connection: close' $headers ''
}
by_curl() {
  for header in $headers; do set -- "$@" -H "$header"; done
  [ "$method" = HEAD ] && set -- "$@" -I
  curl -q -sSvgN --noproxy '*' --http1.1 --path-as-is --connect-timeout 4 -m ${checkTimeoutSeconds} "$@" -H "Host: $host" --connect-to "::$peer" "$kind://$site$path"
}
check() {
  kind=$1 address=$2 port=$3 host=$4 path=$5 name=$6 peer=$2:$3 site=$6 unverified=$headers
  [ $kind = verified-https ] && kind=https unverified='${userAgent}'
  case $address in *:*) peer=[$2]:$3 ;; esac
  case $name in *:*) site=[$6] ;; esac
  if [ $kind = resolve ]; then
    while read -r line; do printf '%s\n' "$line"; done </etc/resolv.conf
    [ -z "$http_proxy$HTTP_PROXY$https_proxy$HTTPS_PROXY" ] || printf 'proxy except %s\n' "$no_proxy,$NO_PROXY"
    has getent && limit getent ahosts "$address"
    return
  fi
  if [ $kind != tcp ] && has curl; then
    by_curl; case $? in 51 | 60 | 77) headers=$unverified; by_curl -k ;; esac
    return
  fi
  if [ $kind = https ]; then
    if has openssl; then
      set -- -verify_ip "$name"
      case $name in *:*) ;; *[!0-9.]*) set -- -servername "$name" -verify_hostname "$name" ;; esac
      if [ "$unverified" != "$headers" ]; then
        got=$(request | limit openssl s_client -quiet -state -connect "$peer" -verify 100 -verify_return_error "$@" 2>&1 | head -c ${maxOutputBytes})
        case ${'$'}{got%%HTTP/*} in *'verify error:'*) headers=$unverified ;; *) printf '%s\n' "$got"; return ;; esac
      fi
      request | limit openssl s_client -quiet -state -connect "$peer" "$@"
      return
    fi
    [ $number = 0 ] && has node && { node -e '${nodeScript}' -- "$method" "$headers" "$@"; return; }
    echo 'no tool'; kind=tcp
  fi
  if has bash; then
    request | limit bash -c 'exec 3<>"/dev/tcp/$1/$2" && echo Connected && [ $3 != tcp ] && cat >&3 && exec cat <&3' - "$address" "$port" $kind
  elif has nc; then
    case $(nc -h 2>&1) in *-v*) set -- -vv ;; *) set --; echo 'errors only' ;; esac
    { request; [ $kind = tcp ] || sleep 3; } | limit nc "$@" -w 4 "$address" "$port"
  elif has curl; then curl -q -sSvg --noproxy '*' -m 4 "telnet://$peer"
  else echo 'no tool'
  fi
}
has head && has sleep || { echo '0 no tool'; exit; }
number=0
while [ $# -ge 6 ]; do
  check "$1" "$2" "$3" "$4" "$5" "$6" </dev/null 2>&1 | head -c ${maxOutputBytes} |
    while read -r line || [ -n "$line" ]; do
      printf '%s %.400s\n' $number "$line"
      lost=$((${'$'}{#line} - 400)); [ $lost -le 0 ] || echo $number cut $lost
    done &
  number=$((number + 1)); shift 6
done
wait
`

/** Both scripts, in the form that `planProbe` takes. */
export const scripts: ProbeOptions['scripts'] = { sh: shellScript, node: nodeScript }
