import { expect, it } from 'vitest'
import { featureGateErrors } from './feature-gates.ts'

it.each([
  [{ ExecProbeTimeout: true, GitRepoVolumeDriver: false, WatchListClient: false }, []],
  [{ ExecProbeTimeout: false }, ['cannot set feature gate ExecProbeTimeout to false, feature is locked to true']],
  [{ GitRepoVolumeDriver: true }, ['cannot set feature gate GitRepoVolumeDriver to true, feature is locked to false']],
  [{ MyFeature: true }, ['unrecognized feature gate: MyFeature']],
])('checks the gates %j as kube-proxy does', (gates, errors) => expect(featureGateErrors(gates)).toEqual(errors))
