// Renders the `geoip2` blocks, which set variables such as a client's country, city and network from MaxMind databases.
// The module and the database files must already be installed; nothing is downloaded. Source: ingress-nginx 1.15
// template, geoip2 blocks.

import { block, type ConfigNode, directive, literal } from '../../language/syntax/node.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { Settings } from './registry.ts'

/** An nginx variable, the path of its value in a database record, and its default if no record is found. */
type GeoipVariable = readonly [variable: string, path: string, fallback?: string]

const countryVariables: readonly GeoipVariable[] = [
  ['geoip2_country_code', 'country iso_code'],
  ['geoip2_country_name', 'country names en'],
  ['geoip2_country_geoname_id', 'country geoname_id'],
  ['geoip2_continent_code', 'continent code'],
  ['geoip2_continent_name', 'continent names en'],
  ['geoip2_continent_geoname_id', 'continent geoname_id'],
]

const cityVariables: readonly GeoipVariable[] = [
  ['geoip2_city_country_code', 'country iso_code'],
  ['geoip2_city_country_name', 'country names en'],
  ['geoip2_city_country_geoname_id', 'country geoname_id'],
  ['geoip2_city', 'city names en'],
  ['geoip2_city_geoname_id', 'city geoname_id'],
  ['geoip2_postal_code', 'postal code'],
  ['geoip2_dma_code', 'location metro_code'],
  ['geoip2_latitude', 'location latitude'],
  ['geoip2_longitude', 'location longitude'],
  ['geoip2_time_zone', 'location time_zone'],
  ['geoip2_region_code', 'subdivisions 0 iso_code'],
  ['geoip2_region_name', 'subdivisions 0 names en'],
  ['geoip2_region_geoname_id', 'subdivisions 0 geoname_id'],
  ['geoip2_subregion_code', 'subdivisions 1 iso_code'],
  ['geoip2_subregion_name', 'subdivisions 1 names en'],
  ['geoip2_subregion_geoname_id', 'subdivisions 1 geoname_id'],
  ['geoip2_city_continent_code', 'continent code'],
  ['geoip2_city_continent_name', 'continent names en'],
]

const asnVariables: readonly GeoipVariable[] = [
  ['geoip2_asn', 'autonomous_system_number'],
  ['geoip2_org', 'autonomous_system_organization'],
]

/** The variables that each MaxMind edition provides. A database's file name gives its edition. */
const variablesByEdition: { readonly [edition: string]: readonly GeoipVariable[] } = {
  'GeoLite2-Country': countryVariables,
  'GeoIP2-Country': countryVariables,
  'GeoLite2-City': cityVariables,
  'GeoIP2-City': cityVariables,
  'GeoLite2-ASN': asnVariables,
  'GeoIP2-ASN': asnVariables,
  'GeoIP2-ISP': [
    ['geoip2_isp', 'isp'],
    ['geoip2_isp_org', 'organization'],
    ['geoip2_asn', 'autonomous_system_number', '0'],
  ],
  'GeoIP2-Connection-Type': [['geoip2_connection_type', 'connection_type']],
  'GeoIP2-Anonymous-IP': [
    ['geoip2_is_anon', 'is_anonymous'],
    ['geoip2_is_anonymous', 'is_anonymous', '0'],
    ['geoip2_is_anonymous_vpn', 'is_anonymous_vpn', '0'],
    ['geoip2_is_hosting_provider', 'is_hosting_provider', '0'],
    ['geoip2_is_public_proxy', 'is_public_proxy', '0'],
    ['geoip2_is_tor_exit_node', 'is_tor_exit_node', '0'],
  ],
}

/** Reports whether GeoIP2 is both enabled in the ConfigMap and installed. */
export function usesGeoip2(settings: Settings, options: Pick<ControllerOptions, 'modules'>): boolean {
  return settings['use-geoip2'] && options.modules.geoip2 !== undefined
}

/**
 * Returns the names, without `$`, of the variables that the installed databases provide, or `undefined` if GeoIP2 is
 * off.
 */
export function geoip2VariableNames(
  settings: Settings,
  options: Pick<ControllerOptions, 'modules'>,
): ReadonlySet<string> | undefined {
  if (!usesGeoip2(settings, options)) return undefined
  const databases = options.modules.geoip2 ?? []
  return new Set(databases.flatMap((path) => variablesOfDatabase(path).map(([variable]) => variable)))
}

/** Renders one `geoip2` block for each installed database of a known edition. */
export function renderGeoip2(settings: Settings, options: Pick<ControllerOptions, 'modules'>): readonly ConfigNode[] {
  if (!usesGeoip2(settings, options)) return []
  const minutes = settings['geoip2-autoreload-in-minutes']
  const reload = minutes > 0 ? [directive('auto_reload', `${minutes}m`)] : []
  return (options.modules.geoip2 ?? []).flatMap((path) => {
    const lines = variablesOfDatabase(path).map(([variable, recordPath, fallback]) =>
      directive(
        `$${variable}`,
        'source=$remote_addr',
        ...(fallback === undefined ? [] : [`default=${fallback}`]),
        ...recordPath.split(' '),
      ),
    )
    return lines.length === 0 ? [] : [block('geoip2', [literal(path)], [...reload, ...lines])]
  })
}

function variablesOfDatabase(path: string): readonly GeoipVariable[] {
  const edition = /([^/]+)\.mmdb$/.exec(path)?.[1] ?? ''
  if (!Object.hasOwn(variablesByEdition, edition)) return []
  return variablesByEdition[edition] ?? []
}
