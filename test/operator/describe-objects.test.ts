import type { V1EnvVar, V1StatefulSet } from '@kubernetes/client-node'
import { expect, test } from 'vitest'
import { loadConfig } from '../../src/config/load-config.ts'
import { describeObjects } from '../../src/operator/describe-objects.ts'
import type { HyperbyteCluster } from '../../src/operator/hyperbyte-cluster.ts'
import { faultsOf, type KubernetesObject } from '../support/check-kubernetes-object.ts'
import { containerOfPod } from '../support/container-of-pod.ts'
import { readKustomization } from '../support/read-kustomization.ts'

const CLUSTER: HyperbyteCluster = {
  metadata: { name: 'hyperbyte', namespace: 'default', uid: 'u' },
  spec: { size: 3, version: '0.10.0', storage: { size: '20Gi' } },
}
const ARRANGEMENT = { replicas: 3, storage: CLUSTER.spec.storage, image: 'hyperbyte' }

/** Where each way has its own source. */
const OWN_SOURCE = ['HYPERBYTE_CLUSTER_JOIN', 'HYPERBYTE_CLUSTER_SECRET', 'HYPERBYTE_CLUSTER_SECOND_SECRET']

function withoutSources({ spec }: V1StatefulSet) {
  const { template, volumeClaimTemplates, selector, serviceName, podManagementPolicy, updateStrategy } = spec!
  const [container] = template.spec!.containers
  const env = container.env!.map((variable: V1EnvVar) =>
    OWN_SOURCE.includes(variable.name) ? variable.name : variable,
  )
  const pod = { ...template.spec, containers: [{ ...container, env }] }
  return {
    pod,
    labels: template.metadata,
    volumeClaimTemplates,
    selector,
    serviceName,
    podManagementPolicy,
    restarts: updateStrategy!.type,
  }
}

test('the pods are those of deploy/kubernetes', () => {
  const written = readKustomization('kubernetes').find(({ kind }) => kind === 'StatefulSet') as unknown as V1StatefulSet
  expect(withoutSources(describeObjects(CLUSTER, ARRANGEMENT).pods)).toEqual(withoutSources(written))
})

test('Kubernetes takes the objects of a cluster that sets everything', () => {
  const storage = { size: '1Ti', className: 'fast' }
  const resources = { requests: { cpu: '2', memory: '8Gi' }, limits: { memory: '8Gi' } }
  const cluster = { ...CLUSTER, spec: { ...CLUSTER.spec, storage, resources, secretName: 'mine', image: 'r/h' } }
  const { pods, others } = describeObjects(cluster, { replicas: 5, storage, image: 'r/h' })
  for (const object of [pods, ...others]) expect(faultsOf(object as KubernetesObject)).toEqual([])
  expect(pods.spec!.volumeClaimTemplates![0].spec!.storageClassName).toBe('fast')
})

test('settings become variables, and their values stay text', () => {
  const cluster = { ...CLUSTER, spec: { ...CLUSTER.spec, settings: { HYPERBYTE_HTTP_SHARED_SECRET: 'a$(POD_NAME)' } } }
  const [{ env }] = describeObjects(cluster, ARRANGEMENT).pods.spec!.template.spec!.containers
  expect(env).toContainEqual({ name: 'HYPERBYTE_HTTP_SHARED_SECRET', value: 'a$$(POD_NAME)' })
})

/** The configuration that the server of the first pod reads. */
function configOfPod(settings: Readonly<Record<string, string>>, secret: Readonly<Record<string, string>> = {}) {
  const { spec } = describeObjects({ ...CLUSTER, spec: { ...CLUSTER.spec, settings } }, ARRANGEMENT).pods.spec!.template
  const sources = new Map<string, Record<string, string>>([
    ['hyperbyte-secret', { 'cluster-secret': 'a'.repeat(32), ...secret }],
    ['hyperbyte-nodes', { join: 'hyperbyte-0.hyperbyte-nodes:9086' }],
  ])
  const { environment } = containerOfPod('hyperbyte-0', spec!, { serviceName: 'hyperbyte-nodes', sources, volume: '' })
  const machine = { memoryBytes: 2 ** 31, cpuCount: 1 }
  return loadConfig({ flags: new Map(), environment, files: [], profile: null, machine, readSecretFile: () => '' })
    .values
}

test('the settings reach the configuration of a node', () => {
  expect(configOfPod({ HYPERBYTE_CLUSTER_STALE_MAX: '5m' })['cluster.stale-max']).toBe(300_000)
})

test('a node has a second secret while the secret has that key', () => {
  expect(configOfPod({})['cluster.second-secret']).toBe('')
  expect(configOfPod({}, { 'second-secret': 'b'.repeat(32) })['cluster.second-secret']).toBe('b'.repeat(32))
})
