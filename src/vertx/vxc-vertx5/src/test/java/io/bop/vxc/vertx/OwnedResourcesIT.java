package io.bop.vxc.vertx;

import io.bop.vxc.vertx.scenarios.OwnedResources;

/** On Vert.x 5. */
class OwnedResourcesIT extends OwnedResources {
}
