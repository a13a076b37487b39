"""What the generator must know of single functions. Keys are regular expressions that match a function's whole name."""

# Literals for the argument at a position, counted from 0, where its type alone does not suggest useful ones. A geometry's
# position may instead have the name of a kind, such as "LINESTRING", which is then preferred. The name of a type in place of the
# position stands for all arguments of that type.
CHOICES = {
    # Types
    ("st_as(binary|ewkb|hexewkb)", 1): ["'NDR'", "'XDR'", "'xdr'", "'other'"],
    ("st_setsrid|st_geom.*from(text|wkb)", 1): ["0", "-1", "4326"],
    ("geometry|geography", 1): ["-1", "0", "4", "6", "12", "17", "1107460", "1107480"],

    # Accessors and editors
    ("st_[xyzm]|point|st_azimuth|st_(3dmakebox|makebox2d)|st_pointfrom.*", 0): "POINT",
    ("st_(azimuth|3dmakebox|makebox2d|addpoint|linelocatepoint)", 1): "POINT",
    ("st_setpoint", 2): "POINT",
    ("path|st_((add|set|remove|end)point|pointn|line(interpolatepoints?|locatepoint))", 0): "LINESTRING",
    ("polygon|st_(dumprings|exteriorring|interiorringn)", 0): "POLYGON",
    ("st_linefrommultipoint", 0): "MULTIPOINT",
    ("st_(make)?polygon", 0): ["'LINESTRING(0 0,9 0,9 9,0 0)'", "'SRID=4326;LINESTRING(0 0 1,9 0 1,9 9 2,0 0 3)'",
                               "'LINESTRING(0 0,1 1,0 0)'", "'LINESTRING(0 0,9 0,9 9,0 9)'", "'POINT(1 1)'"],
    ("st_makepolygon", 1): ["'{}'", "'{LINESTRING(5 1,6 1,6 2,5 1)}'", "'{LINESTRING(5 1,6 1)}'", "'{NULL}'"],
    ("st_line(interpolatepoints?|substring)", 1): ["0", "0", "0.1", "0.25", "0.5", "0.5", "1", "-1"],
    ("st_linesubstring", 2): ["0", "0.5", "0.5", "0.75", "0.9", "1", "1", "2"],
    ("st_(square|hexagon)", 3): "POINT",
    ("st_(square|hexagon)grid", 0): ["0", "-1", "30", "7.5"],

    # GEOS
    ("st_split", 1): ["'POINT(1 1)'", "'MULTIPOINT(0 0,1 1,2 0,1 2)'", "'LINESTRING(-9 0.5,9 1)'",
                      "'MULTILINESTRING((1 -9,1 9),(-9 2,9 2))'", "'POLYGON((0.5 0.5,3 0.5,0.5 3,0.5 0.5))'", "'LINESTRING EMPTY'"],
    ("st_subdivide", 1): ["4", "5", "6", "8", "256"],
    ("st_subdivide", 2): ["-1"],
    ("st_buffer", 2): ["'1'", "'3'"],
    ("st_relate", 2): ["'1'", "'2'", "'3'", "'4'", "'7'"],
    ("st_relatematch", 0): ["'FF0FFF0F2'", "'212101212'", "'0FFFFFFF2'"],
    ("st_relatematch", 1): ["'T********'", "'FF*FF****'", "'2*2***2**'", "'t********'", "'T'"],
    ("st_isvalid(reason|detail)?", 1): ["0", "1"],
    ("st_isring|st_offsetcurve", 0): "LINESTRING",
    ("st_node|st_linemerge", 0): "MULTILINESTRING",
    ("st_offsetcurve", 2): ["''", "'quad_segs=2'", "'join=bevel'", "'join=mitre mitre_limit=1.5'", "'side=left'"],
    ("st_makevalid", 1): ["'method=linework'", "'method=structure'", "'method=structure keepcollapsed=true'", "'method=other'"],
    ("st_delaunaytriangles", 2): ["0", "1", "3"],

    # Geography and projections
    ("st_project", 0): "POINT",
    ("st_distancesphere", 2): ["1", "6371000"],
    ("st_transform", "integer"): ["4326", "3857", "3035", "4269", "32633", "0", "77"],
    ("st_transform", "text"): ["'EPSG:4326'", "'EPSG:3857'", "'+proj=longlat +ellps=bessel +towgs84=1,2,3'", "'+proj=moll'", "''"],

    # Formats
    ("st_asgeojson|st_assvg", "integer"): ["0", "1", "2", "3", "4", "8", "9", "14", "15", "20", "-1"],
    ("st_astwkb", "integer"): ["0", "0", "1", "2", "5", "7", "-1", "8"],
    ("st_asgml", "integer"): ["0", "1", "2", "2", "2", "3", "3", "3", "3", "4", "16", "19", "32", "50"],
    ("st_as[gk]ml", "text"): ["''", "'p'", "'SRID=4326;POINT(1 2)'"],
    ("st_.*fromgeohash", 0): ["''", "'u'", "'u33d'", "'U33D8VMY'", "'7zzzzzzzzzzzz'", "'ua'", "repeat('u33d8vmy0fvjd', 2)"],
    ("st_geomfromgeojson", 0): ["""'{"type": "Point", "coordinates": [0.1, 2]}'""", "st_asgeojson('SRID=3857;POINT(1 2 3)'::geometry)"],
    ("st_asencodedpolyline", 0): "LINESTRING",
    ("st_linefromencodedpolyline", 0): ["''", "'_p~iF~ps|U'", "'_p~iF~ps|U_ulLnnqC_mqNvxq`@'"],
    ("st_asmvtgeom", 1): ["'BOX(-2 -3,3 2)'", "'BOX(-4 -4,4 4)'", "'BOX(0.1 0.2,1.7 3)'", "'BOX(-180 -90,180 90)'", "'BOX(0 0,0 1)'"],
    ("st_asmvtgeom", 2): ["0", "16", "256", "4096"],
    ("st_tileenvelope", 0): ["0", "2", "3", "3", "12", "30", "32", "-1"],

    # Boxes and the index
}

# The functions whose numbers may differ from those of PostGIS, with the relative tolerance. All others must be exact.
TOLERANCES = {
    # Accessors and editors
    "st_linelocatepoint": 1e-14,
    "st_lineinterpolatepoints": 1e-12,

    # GEOS
    "st_(max)?distance|geometry_distance_centroid|st_closestpoint|st_shortestline|st_minimumboundingcircle": 1e-12,
    "st_(longestline|subdivide|node)": 1e-9,
    "st_voronoi.*": 1e-5,  # PostGIS rounds the box of extend_to to single precision.

    # Geography and projections
    "st_distancespher(e|oid)|geography_distance_knn|st_length(2d)?spheroid|st_transform": 1e-9,

    # Formats
}

# Where a function has an overload for geographies, these come before the two tables above. Distances are in metres.
GEOGRAPHY_CHOICES = {
    ("st_dwithin|st_project", "double precision"): ["0", "1", "-1", "50000", "111000", "300000", "1e6", "3e7"],
    ("st_buffer", 1): ["0", "1", "1000", "50000", "-1000"],
    ("st_buffer", "text"): ["'quad_segs=2'", "'endcap=flat join=bevel'"],
    ("st_segmentize", 1): ["0", "-1", "30000", "100000", "1e6"],
    ("st_azimuth", "geography"): "POINT",
}
GEOGRAPHY_TOLERANCES = {
    "st_(length|perimeter|azimuth|project|centroid|segmentize|buffer|intersection)": 1e-9,
    "st_area|st_distance": 1e-8,
}

# The functions that change the database or describe the server, and those whose arguments the generator cannot make.
LEFT_OUT = [
    ".*_(in|out|recv|send)",
    "st_asmvt",
    "(add|drop|update)geometry.*|find_srid|st_estimatedextent",  # They take the names of tables, so the scripts test them.
    "postgis_full_version|postgis_liblwgeom_version|postgis_scripts_.*",  # They describe the build.
]

# Statements that are not sent, mostly because PostGIS 3.3.2 crashes on them or reads memory that it has not set.
AVOIDED = [
    r"^select st_segmentize\(.*[(,](\w+ \w* )?EMPTY.*::geometry,",
    r"^select st_lineinterpolatepoints\(.*LINESTRING \w* \(([^,]*)(,\1)+\)",
    r"^select st_concavehull\(.*POLYGON.*[(,]([^,()]+),\1[,)]",
    r"^select st_removerepeatedpoints\(.*MULTIPOINT \w* \((\([^()]*\),)*EMPTY",
    r"^select st_snap\('[^'(]* Z?M [^']*EMPTY",
    r"^select st_scale\(.*::geometry, .*::geometry, '[^']*POINT \w* EMPTY'",
    r"^select st_as(svg|gml|encodedpolyline)\(.*[(,](\w+ \w* )?EMPTY",
    r"^select st_asgml\(.*::geography, .*::text[,)]",
    # The polygons of a tile agree only within a unit of its grid, which sql/formats.sql checks.
    r"^select st_asmvtgeom\(.*POLYGON",
]

# The functions for which PostGIS crashes on an empty member of a collection, or stops reading there. sherd drops them.
NO_EMPTY_MEMBERS = [
    "st_(|max|hausdorff|frechet)distance|geometry_distance_centroid|st_d(fully)?within|st_closestpoint|st_(short|long)estline",
    "st_(contains|within|covers|coveredby|intersects|pointonsurface|issimple|concavehull|centroid|clipbybox2d|subdivide|node)",
    "st_(relate|touches|crosses|overlaps|equals|disjoint|containsproperly)",
    "st_(union|unaryunion|(sym)?difference|intersection|reduceprecision)",
    "st_distancespher(e|oid)|geography_distance_knn",
]

# The functions whose result is undefined for an invalid geometry. They get such arguments, but any answer or error will do.
NEED_VALID_INPUT = [
    "st_distancespher(e|oid)|geography_distance_knn",
    "st_(distance|dwithin|closestpoint|shortestline|contains.*|within|covers|coveredby|disjoint)|geometry_distance_centroid",
    "st_(minimumboundingcircle|maxdistance|dfullywithin|longestline|subdivide|node|concavehull|clipbybox2d)",
]

# The functions that have several right answers, with what is compared instead. {call} is the call, and {0} its first argument.
MEASURED_BY = {
    "st_closestpoint": "(st_distance({call}, {0}), st_distance({call}, {1}))",
    "st_(short|long)estline": "st_length({call})",
    "st_node": "st_length({call})",
    "st_split": "array(select geom::text from st_dump({call}) order by 1)",
    "st_subdivide": "(select (sum(st_area(p)), sum(st_length(p)), max(st_dimension(p))) from {call} p)",
}


def covers(outer, inner):
    """In a gnomonic projection, great circles are straight. The buffer makes up for its rounding errors."""
    outer, inner = (f"st_transform({g}::geometry, '+proj=longlat +R=1', {{plane}})" for g in (outer, inner))
    inside = f"(select bool_and(st_covers(st_buffer({outer}, 1e-11), geom)) from st_dump({inner}))"
    return "{call}", f"(case when st_dwithin({{0}}, {{1}}, 1) then {inside} else false end)"


FARTHEST = "(select max(st_distance(p.geom, q.geom)) from st_dumppoints({0}) p, st_dumppoints({1}) q)"
FLAT = "st_astext(st_force2d({call}))"

# Where PostGIS is known to be wrong, the answers may differ if these two expressions agree. The first goes to sherd, and the second to
# PostGIS. Keys match the name with the types of the arguments.
SECOND_QUESTIONS = {
    # PostGIS is false where lines or rings touch the boundary, and true for some lines that leave the covering line.
    r"st_covers\(geography.*": covers("{0}", "{1}"),
    r"st_coveredby\(geography.*": covers("{1}", "{0}"),
    # PostGIS refuses collections, and misses most crossings of lines and points inside polygons.
    r"st_distancespher(oid.*|e.*precision\))": (
        "({call} = 0)", "(st_srid({0}) = st_srid({1}) and st_intersects({0}::geography, {1}::geography))"),
    # PostGIS finds no greatest distance between some geometries.
    r"st_maxdistance\(.*": ("{call}", FARTHEST),
    r"st_longestline\(.*": ("st_length({call})", FARTHEST),
    r"st_dfullywithin\(.*": ("{call}", f"({FARTHEST} <= {{2}})"),
    # On a grid, GEOS picks at random among the vertices that fall together, which shows in Z and in the sign of a zero.
    r"st_(union|unaryunion|(sym)?difference|intersection|reduceprecision)\(.*precision\)": (FLAT, FLAT),
}
