package io.bop.vxc.vertx.scenarios;

import io.vertx.core.AsyncResult;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.shareddata.ClusterSerializable;
import io.vertx.ext.auth.User;
import io.vertx.ext.auth.authorization.Authorization;
import io.vertx.ext.auth.authorization.Authorizations;

/** A user class of an application, with state outside its principal. It is public so that Vert.x can decode it. */
@SuppressWarnings("deprecation")
public final class WebMember implements User, ClusterSerializable {
    int level;
    private final User user = User.fromName("member");

    @Override
    public JsonObject principal() {
        return user.principal();
    }

    @Override
    public JsonObject attributes() {
        return user.attributes();
    }

    @Override
    public Authorizations authorizations() {
        return user.authorizations();
    }

    @Override
    public User merge(User other) {
        throw new UnsupportedOperationException();
    }

    @Override
    public User isAuthorized(Authorization authorization, Handler<AsyncResult<Boolean>> handler) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void setAuthProvider(io.vertx.ext.auth.AuthProvider provider) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void writeToBuffer(Buffer buffer) {
        ((ClusterSerializable) user).writeToBuffer(buffer.appendInt(level));
    }

    @Override
    public int readFromBuffer(int position, Buffer buffer) {
        level = buffer.getInt(position);
        return ((ClusterSerializable) user).readFromBuffer(position + Integer.BYTES, buffer);
    }
}
