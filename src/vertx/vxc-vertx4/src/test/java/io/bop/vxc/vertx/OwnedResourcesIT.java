package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.OwnedResources;

/** On Vert.x 4. */
class OwnedResourcesIT extends OwnedResources {
}
