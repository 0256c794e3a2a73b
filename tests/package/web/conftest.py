from package.web.route_cache import shared_routes as shared_routes
