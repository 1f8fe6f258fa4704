// The application of backends.ts as a PHP script, served by php-fpm.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startProgram } from '../../../harness/process.ts'
import { addresses } from '../addresses.ts'
import { until } from '../lab.ts'
import { configMap, service } from '../objects.ts'

/** Debian's php-fpm has the PHP version in its name. */
export const phpFpm = readdirSync('/usr/sbin').find((name) => name.startsWith('php-fpm'))

export const fastcgi = { 'backend-protocol': 'FCGI', 'fastcgi-params-configmap': 'php' }

const script = `<?php
$url = $_SERVER['REQUEST_URI'];
if ($url == '/crash' || $url == '/unavailable') file_put_contents(__DIR__ . '/php-runs', '.', FILE_APPEND);
if ($url == '/crash') posix_kill(getmypid(), 9);
if ($url == '/slow') usleep(1500000);
if ($url == '/redirect') header('Location: http://pod.internal/next');
http_response_code(['/redirect' => 302, '/missing' => 404, '/unavailable' => 503][$url] ?? 200);
header('Content-Type: application/json');
header('Set-Cookie: a=1; Path=/');
header('Set-Cookie: b=' . str_repeat('2', $url == '/long-cookie' ? 9000 : 1), false);
$headers = [];
foreach ($_SERVER as $name => $value)
  if (str_starts_with($name, 'HTTP_')) $headers[strtr(strtolower(substr($name, 5)), '_', '-')] = $value;
$body = sha1(file_get_contents('php://input'));
$method = $_SERVER['REQUEST_METHOD'];
echo json_encode(compact('method', 'url', 'headers', 'body') + ['trailers' => new stdClass]);
`

export const phpRuns = (directory) => readFileSync(join(directory, 'php-runs')).length

/** Returns the Service `php`, and the ConfigMap with its parameters. */
export async function startPhp(port: number, directory: string) {
  const [config, pid, file] = ['fpm.conf', 'fpm.pid', 'report.php'].map((name) => join(directory, name))
  writeFileSync(file, script)
  writeFileSync(join(directory, 'php-runs'), '')
  const pool = `listen=0.0.0.0:${port}\npm=static\npm.max_children=2\nphp_flag[display_errors]=off`
  writeFileSync(config, `[global]\npid=${pid}\nerror_log=${directory}/fpm.log\n[www]\n${pool}\n`)
  const args = ['--nodaemonize', '--allow-to-run-as-root', '-dexpose_php=0', '--fpm-config', config]
  startProgram({ program: `/usr/sbin/${phpFpm}`, args })
  await until(() => existsSync(pid))
  return [...service('victim', 'php', [addresses.victim], port), configMap('victim', 'php', { SCRIPT_FILENAME: file })]
}
